import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { needs } from "../../test/support/platform.ts";
import { TransportError, UsageError } from "../util/errors.ts";
import { readKeyFile } from "./key-file.ts";

const folder = mkdtempSync(join(tmpdir(), "plexo-key-"));
afterAll(() => rmSync(folder, { recursive: true }));

const digits = "00ff".repeat(16);

function keyFile(text: string | Uint8Array, mode = 0o600): string {
  const path = join(folder, "group.key");
  writeFileSync(path, text);
  chmodSync(path, mode);
  return path;
}

describe("readKeyFile", () => {
  test.each([digits, `${digits.toUpperCase()}\n`, ` ${digits}\r\n`, `\ufeff${digits}`])(
    "reads %j",
    async (text) => {
      const key = await readKeyFile(keyFile(text));
      expect(key).toHaveLength(32);
      expect([...key.subarray(0, 2)]).toEqual([0, 255]);
    },
  );

  test("refuses UTF-16 with the cure", async () => {
    const path = keyFile(Buffer.from(`\ufeff${digits}\r\n`, "utf16le"));
    await expect(readKeyFile(path)).rejects.toThrow(
      `${path} is not UTF-8 text; save the file as UTF-8`,
    );
  });

  test.each([0o640, 0o604, 0o660, 0o601])(
    "refuses a file with mode %o, which other users may access",
    async (mode) => {
      needs("POSIX file permissions");
      const reading = readKeyFile(keyFile(digits, mode));
      await expect(reading).rejects.toBeInstanceOf(UsageError);
      await expect(reading).rejects.toThrow(
        /other users can access the key file .*group\.key .* chmod 600/,
      );
    },
  );

  test.each(["", "abc", "no digits", `${digits} ${digits}`])("refuses %j", async (text) => {
    const reading = readKeyFile(keyFile(text));
    await expect(reading).rejects.toThrow(
      /holds no key of hexadecimal digits; make one: npx plexo keygen --shared FILE/,
    );
    if (text !== "") await expect(reading).rejects.not.toThrow(text);
  });

  test("names a missing file", async () => {
    const reading = readKeyFile(join(folder, "no-such"));
    await expect(reading).rejects.toBeInstanceOf(TransportError);
    await expect(reading).rejects.toThrow(
      /cannot read the key file .*no-such: there is no such file/,
    );
  });
});
