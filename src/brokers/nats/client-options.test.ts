import { describe, expect, test } from "vitest";
import { timerMsMax } from "../../io/clock.ts";
import { UsageError } from "../../util/errors.ts";
import { linkOptionsOf } from "./client-options.ts";
import { loadNats } from "./load-library.ts";
import type { NatsOptions } from "./options.ts";

/** What the error says that such options come to. */
function refusalOf(options: NatsOptions): string {
  try {
    linkOptionsOf(options, "plexo");
  } catch (error) {
    if (error instanceof UsageError) return `${error.message} ${JSON.stringify(error.details)}`;
    throw error;
  }
  return expect.fail("nothing was refused");
}

describe("servers of NATS", () => {
  test("are HOST:PORT, without a prefix such as `nats://`", () => {
    const servers = ["a.example", "nats://b.example:4223", "[::1]:1", "127.0.0.1:4222/"];
    expect(linkOptionsOf({ servers }, "plexo").servers).toEqual([
      "a.example:4222",
      "b.example:4223",
      "[::1]:1",
      "127.0.0.1:4222",
    ]);
    expect(linkOptionsOf({}, "plexo").servers).toEqual(["127.0.0.1:4222"]);
  });

  test.each(["", "a b", "host:0", "host:65536", "host:port", "a/b", "http://a.example"])(
    "%j is not valid",
    (server) => {
      expect(refusalOf({ servers: [server] })).toContain("HOST:PORT");
    },
  );

  test("an address with credentials is refused, and they appear in no error", () => {
    const refusal = refusalOf({ servers: ["nats://brewer:s3cret@a.example:4222"] });
    expect(refusal).toContain("credentials");
    expect(refusal).not.toMatch(/s3cret|brewer/);
  });

  test("there has to be at least one", () => {
    expect(refusalOf({ servers: [] })).toContain("servers");
  });
});

test("a time that is too long for a timer becomes the longest possible one", () => {
  const forever = Number.POSITIVE_INFINITY;
  const options = linkOptionsOf({ connectTimeoutMs: forever, heartbeatMs: forever }, "plexo");
  const { timeout, pingInterval } = options.connectionOptions(loadNats());
  expect([timeout, pingInterval]).toEqual([timerMsMax, timerMsMax]);
});

describe("credentials of NATS", () => {
  test("only one way to log in is accepted", () => {
    expect(refusalOf({ user: "brewer", token: "s3cret" })).toMatch(/user and token.*several ways/);
    expect(refusalOf({ password: "s3cret" })).toContain("without a user");
  });

  test("a missing or invalid file is reported when it is needed", () => {
    const { connectionOptions } = linkOptionsOf({ credentialsFile: "package.json" }, "plexo");
    const { authenticator } = connectionOptions(loadNats());
    expect(() => (authenticator as () => unknown)()).toThrow(/package.json holds no credentials/);
    const missing = linkOptionsOf({ nkeyFile: "no/such.nk" }, "plexo");
    const absent = missing.connectionOptions(loadNats()).authenticator;
    expect(() => (absent as () => unknown)()).toThrow(/cannot read.*no\/such.nk/);
  });
});
