import { UsageError } from "plexo";
import { expect, test } from "vitest";
import { completeEpgmOptions } from "./options.ts";

test.each([{ hops: 0 }, { hops: 256 }, { port: 0 }, { bitsPerSecond: 11_999 }])(
  "%o is out of range",
  (options) => {
    expect(() => completeEpgmOptions(options)).toThrow(UsageError);
  },
);
