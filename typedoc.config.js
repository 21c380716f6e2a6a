/** The manual and the API reference as one site: `npm run docs`. */
/// <reference types="node" />
import { readFileSync } from "node:fs";
import { posix } from "node:path";
import { Converter, OptionDefaults } from "typedoc";
import { entryPoints, sourceOf } from "./scripts/entry-points.js";

/**
 * Names each module as programs import it, instead of by the path of its source.
 * @param {import("typedoc").Application} app
 */
function nameModules(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const { specifier, name } of entryPoints) {
      const path = sourceOf(name).replace(/\/index$/, "");
      const module = project.children?.find((each) => each.name === path);
      if (module !== undefined) module.name = specifier;
    }
  });
}

/** The site's pages in the order of the manual's index, each with the section that first links to it. */
function readIndex() {
  const sections = new Map([["docs/README.md", "Guides"]]);
  for (const text of readFileSync("docs/README.md", "utf8").split(/^## /m).slice(1)) {
    const section = text.slice(0, text.indexOf("\n")).trim();
    for (const [, link] of text.matchAll(/\]\(([^)#]+\.md)\)/g)) {
      const path = posix.join("docs", link);
      if (!sections.has(path)) sections.set(path, section);
    }
  }
  return sections;
}

const sectionsByPath = readIndex();

/**
 * Names each page by its heading instead of its path, and files it under its section.
 * @param {import("typedoc").Application} app
 */
function namePages(app) {
  app.converter.on(Converter.EVENT_CREATE_DOCUMENT, (_, page) => {
    const path = `${page.name}.md`;
    const [, heading = page.name] = /^# (.+)/m.exec(readFileSync(path, "utf8")) ?? [];
    page.name = heading.replaceAll("`", "");
    page.frontmatter.category = sectionsByPath.get(path);
  });
}

/**
 * Typedoc would omit the code in a heading from its anchor and from the table of contents.
 * @param {{ tokens: { type: string, children: { type: string }[] }[] }} document
 */
function flattenHeadings({ tokens }) {
  for (const [index, { type }] of tokens.entries()) {
    if (type !== "heading_open") continue;
    for (const part of tokens[index + 1].children) {
      if (part.type === "code_inline") part.type = "text";
    }
  }
}

export default {
  entryPoints: entryPoints.map(({ name }) => `src/${sourceOf(name)}.ts`),
  plugin: [nameModules, namePages],
  projectDocuments: [...sectionsByPath.keys()],
  searchInDocuments: true,
  // Otherwise any symbol whose name contains the word ranks above the pages that explain it.
  searchGroupBoosts: { Documents: 20 },
  // The README has its own title.
  headings: { readme: false },
  /** @param {{ core: { ruler: { push(name: string, rule: typeof flattenHeadings): void } } }} parser */
  markdownItLoader: (parser) => parser.core.ruler.push("flatten-headings", flattenHeadings),
  customCss: "scripts/docs-site.css",
  navigation: { includeCategories: true },
  defaultCategory: "API reference",
  categoryOrder: [...new Set(sectionsByPath.values()), "API reference"],
  highlightLanguages: [
    ...OptionDefaults.highlightLanguages,
    "ini",
    "python",
    "svelte",
    "vue",
    "yaml",
  ],
  tsconfig: "src/tsconfig.build.json",
  out: "build/api",
  // The check `types` reports type errors, with a much faster compiler.
  skipErrorChecking: true,
  disableSources: true,
  excludeInternal: true,
  excludePrivate: true,
  excludeProtected: true,
  treatWarningsAsErrors: true,
  validation: {
    invalidLink: true,
    notDocumented: true,
    notExported: true,
  },
  requiredToBeDocumented: ["Class", "Interface", "TypeAlias", "Variable"],
  intentionallyNotExported: [
    "src/util/waiting/wait.ts:Wait",
    "src/core/neuron.ts:FieldCodec",
    "src/core/ganglion.ts:AnyFunction",
    "src/core/ganglion.ts:TakerOf",
    "src/ganglion/websocket/server-options.ts:AuthorizeResult",
    "src/ganglion/websocket/permissions.ts:Permitted",
    "src/client/client.ts:WaitOptions",
    "src/client/responder.ts:ResponderOptions",
    "src/client/state-source.ts:KeyedStateOptions",
    "src/io/websocket-listener.ts:UpgradeListener",
    "src/plexus/open-ganglion.ts:Kind",
    "src/plexus/open-ganglion.ts:OpenableOf",
    "src/codec/capnp/value-types.ts:MemberNames",
    "src/codec/capnp/value-types.ts:Names",
    "src/codec/capnp/value-types.ts:OneOf",
    "src/codec/capnp/value-types.ts:StructNames",
    "src/codec/capnp/value-types.ts:ValueOf",
    "src/codec/binary/packable.ts:NotPackable",
    "src/codec/data/serializable.ts:Serializable",
    "src/codec/data/validation-steps.ts:DeepReadonly",
    "src/codec/data/validation-steps.ts:InputOf",
    "src/codec/data/validation-steps.ts:OutputOf",
    "src/codec/data/validation-steps.ts:SameOnTheWire",
    "src/codec/json.ts:NotJson",
    "src/devices/home-assistant/options.ts:FieldName",
    "src/devices/home-assistant/options.ts:FieldType",
    "src/devices/routes/topic-template.ts:CaptureName",
    "src/devices/routes/route-in.ts:FieldOptions",
    "src/devices/routes/route-in.ts:ReadOptions",
    "src/codec/shape.ts:AnyFunction",
    "src/codec/shape.ts:ScalarFor",
    "src/codec/shape/structure.ts:ShapeStructure",
    "src/codec/json-schema.ts:Mentions",
    "src/codec/json-schema.ts:UnknownIfAny",
  ],
};
