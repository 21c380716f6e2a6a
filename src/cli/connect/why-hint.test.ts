import { expect, test } from "vitest";
import { whyHint } from "./why-hint.ts";

test.each([
  [[], "a.B.json"],
  [["pair://127.0.0.1:5580"], "a.B.json --via pair://127.0.0.1:5580"],
  [["multicast://?interface=lo"], 'a.B.json --via "multicast://?interface=lo"'],
  [["nats://a,b"], 'a.B.json --via "nats://a,b"'],
  [["pair://h:1?curve=C:\\keys\\a"], 'a.B.json --via "pair://h:1?curve=C:\\keys\\a"'],
  [["nats://me:secret@host"], "a.B.json --via nats://LOGIN@host"],
])("with %j it is a command to paste", (via, args) => {
  expect(whyHint("a.B.json", via)).toBe(`; npx plexo why ${args} looks for the reason`);
});

test.each([
  ["a.>", []],
  ["a.B.json", ["pubsub://127.0.0.1:5570"]],
])("there is none for %s by %j", (topic, via) => {
  expect(whyHint(topic, via)).toBe("");
});

test.each(["$HOME", "`id`", "a!b", "%PATH%", 'a"b', "a\u201db", "a\\"])(
  "%s, which a shell would interpret in double quotes, stays text",
  (file) => {
    const url = `pair://h:1?curve=${file}`;
    expect(whyHint("a.B.json", [url], "linux")).toContain(` --via '${url}' `);
    expect(whyHint("a.B.json", [url], "win32")).toBe("");
  },
);
