import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { needs } from "../../../test/support/platform.ts";
import { TransportError, UsageError } from "../../util/errors.ts";
import { createCurveFile } from "./curve-file.ts";
import { generateCurveKeys, readCurveFile } from "./index.ts";

const folder = mkdtempSync(join(tmpdir(), "plexo-curve-"));
afterAll(() => rmSync(folder, { recursive: true }));

const { publicKey, secretKey } = generateCurveKeys();
const [one, two] = [generateCurveKeys().publicKey, generateCurveKeys().publicKey];
const own = `public-key ${publicKey}\nsecret-key ${secretKey}\n`;

function fileWith(text: string, mode = 0o600): string {
  const path = join(folder, "end.keys");
  writeFileSync(path, text);
  chmodSync(path, mode);
  return path;
}

describe("readCurveFile", () => {
  test("reads what createCurveFile has made", async () => {
    const path = join(folder, "new.keys");
    const keys = await createCurveFile(path);
    expect(await readCurveFile(path)).toEqual({ keys, clients: [], servers: {} });
    await expect(createCurveFile(path)).rejects.toBeInstanceOf(TransportError);
  });

  test("reads the trusted keys from lines in any order, with names and comments", async () => {
    const lines = `# hub\r\nserver ${one}\r\n\n client  ${two}\tsensor in the cellar\nclient *\n`;
    const path = fileWith(`${lines}${own}server ${two} 10.0.0.2:5570`);
    expect(await readCurveFile(path)).toEqual({
      keys: { publicKey, secretKey },
      clients: [two, "*"],
      servers: { "*": one, "10.0.0.2:5570": two },
    });
  });

  test("a comment may follow what a line says; inside a word # is no comment", async () => {
    const lines = `client ${two} # the cellar\nserver ${one} # all\nserver ${two} /run/a#b.sock #b`;
    const path = fileWith(`  # own\n${own.replaceAll("\n", " #\n")}${lines}`);
    expect(await readCurveFile(path)).toEqual({
      keys: { publicKey, secretKey },
      clients: [two],
      servers: { "*": one, "/run/a#b.sock": two },
    });
  });

  test.each([
    ["", /has 0 lines of public-key, and needs one; npx plexo keygen FILE makes a new one/],
    [`${own}secret-key ${secretKey}`, /has 2 lines of secret-key/],
    [
      `secret ${secretKey}`,
      /line 1 of the key file .*end\.keys must begin with one of: public-key/,
    ],
    [`public-key ${secretKey}0`, /what follows public-key in line 1 .* is not a key/],
    [`${own}server *`, /what follows server in line 3 .* is not a key/],
    [`${own}server ${one} h:1\nserver ${two} h:1`, /line 4 .* gives h:1 a second server key/],
  ])("refuses %j, without a key in the error", async (text, message) => {
    const reading = readCurveFile(fileWith(text));
    await expect(reading).rejects.toBeInstanceOf(UsageError);
    await expect(reading).rejects.toThrow(message);
    await expect(reading).rejects.not.toThrow(secretKey);
  });

  test("refuses a file that other users may read", async () => {
    needs("POSIX file permissions");
    await expect(readCurveFile(fileWith(own, 0o644))).rejects.toThrow(/run chmod 600/);
  });
});
