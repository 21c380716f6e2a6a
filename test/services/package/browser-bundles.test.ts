/** Bundles pages from the installed package, with the default settings of each tool. */
import { readFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import * as esbuild from "esbuild";
import { parseSync } from "rolldown/utils";
import * as vite from "vite";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { EmptyProject } from "./empty-project.ts";

/** Minified and gzipped, as docs/protocols/web-pages.md states it. */
const clientBytesMax = 37_000;

const types = `
  import { Namespace, Neuron } from "plexo";
  import { jsonCodec } from "plexo/json";
  globalThis.neuron = new Neuron("Reading", new Namespace("dev"), jsonCodec());`;
const clientPage = `${types}
  import { Question } from "plexo";
  import { connect } from "plexo/client";
  globalThis.page = { Question, connect };`;
const page = `${types}
  import { Plexus } from "plexo";
  import { WebSocketGanglion } from "plexo/websocket";
  globalThis.page = { Plexus, WebSocketGanglion };`;

/** The packages that each entry point needs in a browser. */
const librariesOf: Readonly<Record<string, readonly string[]>> = {
  "plexo/json-schema": ["ajv"],
  "plexo/msgpack": ["msgpackr"],
  "plexo/cbor": ["cbor-x"],
  "plexo/protobuf": ["@bufbuild/protobuf"],
  "plexo/capnp": ["capnp-es"],
  "plexo/encrypted": ["@noble/ciphers"],
  "plexo/compressed": ["fflate"],
  "plexo/pickle": [],
  "plexo/avro": [],
  "plexo/structured-clone": [],
};
const everything = [
  "plexo",
  "plexo/json",
  "plexo/client",
  "plexo/custom",
  "plexo/websocket",
  "plexo/network",
  "plexo/schemas",
]
  .concat(Object.keys(librariesOf))
  .map((name, index) => `import * as all${index} from "${name}"; console.log(all${index});`)
  .join("\n");

vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 });

let project: EmptyProject;
beforeAll(async () => {
  project = await EmptyProject.withPlexo();
  await project.write(
    "index.html",
    '<!doctype html><script type="module" src="/page.js"></script>',
  );
});
afterAll(() => project?.[Symbol.asyncDispose]());

function gzippedBytes(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + gzipSync(text, { level: 9 }).length, 0);
}

/** A logger for Vite that collects warnings and errors. */
function loggerInto(complaints: string[]): vite.Logger {
  const note = (text: string) => void complaints.push(text);
  return { ...vite.createLogger("silent"), warn: note, warnOnce: note, error: note };
}

/** @returns The scripts that the page loads at once, and all scripts. */
async function viteBuild(source: string): Promise<{ first: string[]; all: string[] }> {
  await project.write("page.js", source);
  const complaints: string[] = [];
  const { output } = (await vite.build({
    root: project.folder,
    customLogger: loggerInto(complaints),
    logLevel: "warn",
    build: { write: false },
  })) as vite.Rolldown.RolldownOutput; // "as": there is one output, and no watcher
  expect(complaints).toEqual([]);
  const chunks = output.filter((file) => file.type === "chunk");
  const first = new Set(chunks.filter(({ isEntry }) => isEntry));
  for (const { imports } of first) {
    for (const chunk of chunks) if (imports.includes(chunk.fileName)) first.add(chunk);
  }
  return { first: [...first].map(({ code }) => code), all: chunks.map(({ code }) => code) };
}

async function esbuildBundle(source: string, options: esbuild.BuildOptions): Promise<string[]> {
  await project.write("page.js", source);
  const { outputFiles, warnings } = await esbuild.build({
    absWorkingDir: project.folder,
    entryPoints: ["page.js"],
    outdir: "out",
    bundle: true,
    logLevel: "silent",
    ...options,
    write: false,
  });
  expect(warnings).toEqual([]);
  return outputFiles.map(({ text }) => text);
}

/** The files that a browser loads at once for these files of dist. Each import must be relative. */
async function filesLoadedBy(entries: readonly string[]): Promise<Set<string>> {
  const dist = project.path("node_modules/plexo/dist");
  const files = new Set(entries.map((name) => resolve(dist, `${name}.js`)));
  for (const file of files) {
    const { staticImports } = parseSync(file, await readFile(file, "utf8")).module;
    for (const { moduleRequest } of staticImports) {
      expect(moduleRequest.value).toMatch(/^\.\.?\/.*\.js$/);
      files.add(resolve(dirname(file), moduleRequest.value));
    }
  }
  return files;
}

const esbuildModes: readonly (readonly [string, esbuild.BuildOptions])[] = [
  ["--bundle", {}],
  ["--bundle --format=esm", { format: "esm" }],
  ["--bundle --format=esm --splitting", { format: "esm", splitting: true }],
];

describe("without the optional packages", () => {
  describe.each([
    ["Vite", async (source: string) => (await viteBuild(source)).all],
    ["esbuild", (source: string) => esbuildBundle(source, { format: "esm", minify: true })],
  ])("%s", (_, build) => {
    test("leaves the plexus out of a module with only message types", async () => {
      expect(gzippedBytes(await build(types))).toBeLessThan(gzippedBytes(await build(page)) / 6);
    });

    test("keeps a page with the client below its size", async () => {
      expect(gzippedBytes(await build(clientPage))).toBeLessThan(clientBytesMax);
    });
  });

  test("a page loads the comparison of units only when it needs it", async () => {
    const { first, all } = await viteBuild(page);
    expect(all.join("")).toMatch(/fahrenheit/i);
    expect(first.join("")).not.toMatch(/fahrenheit/i);
  });

  test.each(esbuildModes)("esbuild %s bundles a page without a warning", async (_, options) => {
    expect((await esbuildBundle(page, options)).join("")).toContain("Plexus");
  });

  test("a codec without its library fails the build, which names the library", async () => {
    const source = 'export { msgpackCodec } from "plexo/msgpack";';
    await expect(esbuildBundle(source, {})).rejects.toThrow('Could not resolve "msgpackr');
  });

  test("a page with the client and an import map loads no plexus", async () => {
    const files = await filesLoadedBy(["vocabulary", "client/index", "codec/json"]);
    const code = (await Promise.all([...files].map((file) => readFile(file, "utf8")))).join("");
    expect(code).toMatch(/\bState = class\b/);
    expect(code).not.toMatch(/\bPlexus = class\b/);
  });

  test("a page without a bundler needs no file from outside dist", async () => {
    const entries = [
      "index",
      "client/index",
      "codec/json",
      "codec/pickle",
      "ganglion/custom",
      "ganglion/websocket",
      "network/index",
    ];
    const core = project.path("node_modules/plexo/dist/shared/core.js");
    expect(await filesLoadedBy(entries)).toContain(core);
  });
});

describe("with all codecs", () => {
  beforeAll(() => project.link(Object.values(librariesOf).flat()));

  test.each(esbuildModes)("esbuild %s has no warning", async (_, options) => {
    expect((await esbuildBundle(everything, options)).join("")).not.toMatch(
      /(?:from|import|require)\s*\(?["'`]node:/,
    );
  });

  test("vite build has no warning, as it would for a module of Node", async () => {
    const { all } = await viteBuild(everything);
    expect(all.some((code) => code.includes("xchacha20-poly1305"))).toBe(true);
  });

  test("the development server of Vite serves every import", async () => {
    await project.write("page.js", everything);
    const complaints: string[] = [];
    const server = await vite.createServer({
      root: project.folder,
      customLogger: loggerInto(complaints),
      server: { middlewareMode: true, ws: false, watch: null },
    });
    onTestFinished(() => server.close());
    const urls = new Set(["/page.js"]);
    for (const url of urls) {
      const code = (await server.transformRequest(url))?.code ?? "";
      expect(code).not.toBe("");
      expect(code).not.toMatch(/Module "node:\w+" has been externalized/);
      for (const { moduleRequest } of parseSync("served.js", code).module.staticImports) {
        urls.add(moduleRequest.value);
      }
    }
    expect(urls.size).toBeGreaterThan(Object.keys(librariesOf).length);
    expect(complaints).toEqual([]);
  });
});
