import { expect, test } from "vitest";
import { parsePermissionViolation } from "./permission-violation.ts";

// As nats-server 2.9.10 and 2.15.1 say it.
test.each([
  ['Permissions Violation for Publish to "a.b"', "publish", "a.b"],
  ['Permissions Violation for Publish with Reply of "_INBOX.a"', "publish", "_INBOX.a"],
  ['Permissions Violation for Subscription to "a.*" using queue "b"', "subscribe", "a.*"],
  ['Permissions Violation for Subscription to "a", too many tokens', "subscribe", "a"],
  ['Permissions Violation for Publish to "a.Say\\"hi\\""', "publish", 'a.Say"hi"'],
  ['Permissions Violation for Publish to "a\\\\n.b"', "publish", "a\\n.b"],
  [
    'Permissions Violation for Publish to "\\U0001fae9.\\u2fff.\\x7f"',
    "publish",
    "\u{1fae9}.\u2fff.\x7f",
  ],
])("%s", (text, operation, subject) => {
  expect(parsePermissionViolation(text)).toEqual({ operation, subject });
});

test("other errors are no refusal", () => {
  expect(parsePermissionViolation("Maximum Payload Violation")).toBeUndefined();
  expect(parsePermissionViolation("Permissions Violation")).toBeUndefined();
});
