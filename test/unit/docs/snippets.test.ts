import { readdirSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import {
  type CompilerHost,
  createCompilerHost,
  createProgram,
  createSourceFile,
  flattenDiagnosticMessageText,
  parseJsonConfigFileContent,
  sys,
} from "typescript";
import { expect, test } from "vitest";

/** The declarations that snippets assume: from the README and the guide, and the reader's own. */
const assumed: Readonly<Record<string, string>> = {
  "test/docs/assumed.d.ts": `
    declare const Neuron: typeof import("plexo").Neuron;
    declare const openGanglion: typeof import("plexo").openGanglion;
    declare const Plexus: typeof import("plexo").Plexus;
    interface Reading { tank: string; celsius: number }
    declare const reading: import("zod").ZodType<Reading, Reading>;
    declare const brewery: string;
    declare const Temperature: import("plexo").Neuron<Reading>;
    declare const Order: import("plexo").Neuron<{ beer: string }>;
    declare const Refund: import("plexo").Neuron<{ cents: number }>;
    declare const plexus: import("plexo").Plexus;
    declare const cellar: import("plexo").Plexus;
    declare const office: import("plexo").Plexus;
    declare const Stock: import("plexo").Neuron<{ tank: string }>;
    declare const Level: import("plexo").Neuron<{ bottles: number }>;
    declare const Count: import("plexo").Question<{ tank: string }, { bottles: number }>;
    declare const Price: import("plexo").Question<{ id: number }, { id: number }>;
    declare const olderSchema: { type: "record"; name: "Reading"; fields: [] };
    declare class Foo {
      message: string;
      message_id: import("node:crypto").UUID;
      message_num: number;
      node_id: string;
    }`,
  "test/docs/types.ts": `
    import type { Neuron, Question } from "plexo";
    export declare const Adjust: Question<Reading, Reading>;
    export declare const SetPoint: Neuron<Reading>;
    export declare const Temperature: Neuron<{ tank: string; celsius: number }>;`,
  "test/docs/released/types.ts": `export * from "../types.js";`,
  "test/docs/reading_pb.ts": `
    import type { Message } from "@bufbuild/protobuf";
    import type { GenMessage } from "@bufbuild/protobuf/codegenv2";
    export declare const ReadingSchema: GenMessage<
      Message<"Reading"> & { tank: string; celsius: number }
    >;`,
};

/** The folders of the files that the snippets of a page import. The default has the files above. */
const folders: Readonly<Record<string, string>> = {
  "docs/protocols/own-transports.md": "test/support",
  "docs/testing.md": "test/unit/testing-page",
};

/** The snippets of a page as modules, whose names contain their position. */
function snippetsOf(page: string): readonly (readonly [path: string, text: string])[] {
  const text = readFileSync(page, "utf8");
  return [...text.matchAll(/^```ts\n(.*?)^```/gms)].map(({ index, 1: snippet = "" }) => {
    const line = text.slice(0, index).split("\n").length;
    const name = `${page.replace(/\W/g, "-")}-line-${line}.ts`;
    return [`${folders[page] ?? "test/docs"}/${name}`, `${snippet}export {};\n`];
  });
}

test("every snippet of the README and the docs compiles in a strict project", {
  tags: "long",
  // The compiler reads all sources, while other tests run.
  timeout: 300_000,
}, () => {
  // The files of the tutorial import each other; tutorial.test.ts compiles them.
  const pages = readdirSync("docs", { encoding: "utf8", recursive: true })
    .map((name) => name.replaceAll("\\", "/"))
    .filter((name) => name.endsWith(".md") && name !== "tutorial.md");
  const snippets = ["README.md", ...pages.map((name) => `docs/${name}`)].flatMap(snippetsOf);
  expect(snippets.length).toBeGreaterThan(20);
  const files = new Map(
    [...Object.entries(assumed), ...snippets].map(([path, text]) => [resolve(path), text]),
  );

  const config: unknown = JSON.parse(readFileSync("tsconfig.json", "utf8"));
  const { options } = parseJsonConfigFileContent(config, sys, process.cwd());
  // A snippet may show a value without using it.
  Object.assign(options, { noUnusedLocals: false, noUnusedParameters: false });
  const disk = createCompilerHost(options);
  const host: CompilerHost = {
    ...disk,
    fileExists: (path) => files.has(path) || disk.fileExists(path),
    getSourceFile: (path, version) => {
      const text = files.get(path);
      if (text === undefined) return disk.getSourceFile(path, version);
      return createSourceFile(path, text, version);
    },
    // Otherwise the compiler would not look for files in folders that exist only for snippets.
    directoryExists: () => true,
  };
  const program = createProgram([...files.keys()], options, host);

  const faults = [...files.keys()].flatMap((path) => {
    const file = program.getSourceFile(path);
    if (file === undefined) throw new Error(`the compiler has not read ${path}`);
    return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)];
  });
  const told = faults.map(({ file, start, messageText }) => {
    const line = file?.text.slice(0, start).split("\n").length;
    return `${file?.fileName}:${line}: ${flattenDiagnosticMessageText(messageText, "\n")}`;
  });
  expect(told).toEqual([]);
});
