import { writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { temporaryPath } from "../../test/support/recording-files.ts";
import { readCertificateFile, readCredentialsFile } from "./credentials-file.ts";

test.each([readCredentialsFile, readCertificateFile])("%o reads only UTF-8", async (read) => {
  const path = await temporaryPath();
  await writeFile(path, "\ufeffKölsch");
  expect(read(path)).toBe("Kölsch");
  await writeFile(path, "Kölsch", "latin1");
  expect(() => read(path)).toThrow(`${path} is not UTF-8 text; save the file as UTF-8`);
});
