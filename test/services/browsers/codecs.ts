/** Codecs in a page. */
import { expect, test } from "vitest";
import { samples, schemaTexts } from "./codecs-page.ts";
import { servePage, type TestBrowser } from "./harness.ts";

export function codecTests(browser: TestBrowser): void {
  async function resultOf(source: string): Promise<unknown> {
    const tab = await browser.open((await servePage(source)).origin);
    return await tab.evaluate("globalThis.result");
  }

  test("a page reads what Node writes, and Node reads what the page writes", async () => {
    const all = Object.entries(samples);
    const payloads = all.map(([format, [codec, value]]) => [format, [...codec.encode(value)]]);
    const { echoes, texts } = (await resultOf(`
      import { echo, schemaTexts } from "./test/services/browsers/codecs-page.ts";
      const echoes = echo(${JSON.stringify(Object.fromEntries(payloads))});
      globalThis.result = { echoes, texts: schemaTexts() };
    `)) as { echoes: Record<string, number[]>; texts: string[] };
    for (const [format, [codec, value]] of all) {
      const expected = codec.decode(codec.encode(value));
      expect.soft(codec.decode(Uint8Array.from(echoes[format] ?? [])), format).toEqual(expected);
    }
    expect(texts).toEqual(schemaTexts());
  });

  test("what a page cannot do is a UsageError that names an alternative", async () => {
    const errors = await resultOf(`
      import { stringCodec } from "plexo";
      import { avroCodec } from "plexo/avro";
      import { compressedCodec } from "plexo/compressed";
      import { structuredCloneCodec } from "plexo/structured-clone";
      globalThis.result = [
        () => avroCodec("string"),
        () => structuredCloneCodec(),
        () => compressedCodec(stringCodec),
        () => compressedCodec(stringCodec, "zstd"),
      ].map((create) => { try { create(); } catch (error) { return String(error); } });
    `);
    expect(errors).toEqual(
      ["avroCodec", "structuredCloneCodec", "brotli", "zstd"].map(
        (what) =>
          expect.stringMatching(
            `^UsageError: ${what} does not work in a browser.*: use `,
          ) as unknown,
      ),
    );
  });
}
