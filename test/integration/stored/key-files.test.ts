/** The key files that `plexo keygen` of each release has written. */
import { chmodSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { readCurveFile } from "../../../src/ganglion/curve/curve-file.ts";
import { readKeyFile } from "../../../src/io/key-file.ts";
import { copyOfStored, storedPath, versionsFrom } from "../../support/stored/files.ts";

/** Git does not keep the permissions of a key file. */
function privateCopyOf(version: string, name: string): string {
  const path = copyOfStored(version, name);
  chmodSync(path, 0o600);
  return path;
}

const textOf = (version: string, name: string) =>
  readFileSync(storedPath(version, name), "utf8").trim();

test.each(versionsFrom("0.1"))("a CURVE key file of %s has the printed key", async (version) => {
  const [, secretKey] = /^secret-key (.{40})$/m.exec(textOf(version, "hub.keys"));
  expect(await readCurveFile(privateCopyOf(version, "hub.keys"))).toEqual({
    keys: { publicKey: textOf(version, "hub.public"), secretKey },
    clients: [],
    servers: {},
  });
});

test.each(versionsFrom("0.4"))("a shared key of %s has its 32 bytes", async (version) => {
  const key = await readKeyFile(privateCopyOf(version, "shared.key"));
  expect(key).toHaveLength(32);
  expect(Buffer.from(key).toString("hex")).toBe(textOf(version, "shared.key"));
});
