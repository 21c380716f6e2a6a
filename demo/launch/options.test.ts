import { expect, test } from "vitest";
import { readOptions, usage } from "./options.ts";

test("without options the demo ends by itself, and logs to its own file", () => {
  expect(readOptions([])).toEqual({ forever: false, help: false, via: undefined, log: undefined });
});

test("every option is read, and described in the usage", () => {
  expect(readOptions(["--forever", "--help", "--via", "tcp", "--log", "a.ndjson"])).toEqual({
    forever: true,
    help: true,
    via: "tcp",
    log: "a.ndjson",
  });
  for (const option of ["--forever", "--help", "--via", "--log"]) expect(usage).toContain(option);
});

test.each(["ipc", "multicast://239.255.0.0/16:5561?interface=lo", "nats://localhost"])(
  "--via takes %s",
  (via) => {
    expect(readOptions(["--via", via])).toMatchObject({ via });
  },
);

test.each([["--for-ever"], ["--log"], ["now"], ["--via", "pigeon"]])("%s is refused", (...args) => {
  expect(() => readOptions(args)).toThrow(TypeError);
});
