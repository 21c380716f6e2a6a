/**
 * The entry points of the package, and their sources. Import maps and systemd units name the files in dist, so
 * those keep their paths wherever the sources are.
 */
import { readFileSync } from "node:fs";

/** The folder in src, for the entry points whose path there differs from that in dist. */
const parents = new Map([
  ["clients", "server"],
  ["console", "server"],
  ["curve", "ganglion"],
  ["epgm", "ganglion"],
  ["home-assistant", "devices"],
  ["metrics", "tools"],
  ["http", "server"],
  ["monitor", "tools"],
  ["network", "tools"],
  ["on-demand", "plexus"],
  ["record", "tools"],
  ["schemas", "tools"],
]);

/**
 * @typedef {object} Manifest
 * @property {Record<string, string | { default: string, browser?: string }>} exports
 * @property {{ plexo: string }} bin
 */
const manifest = /** @type {Manifest} */ (JSON.parse(readFileSync("package.json", "utf8")));

/** @param {string} file As in package.json. */
const nameOf = (file) => file.slice("./dist/".length, -".js".length);

/** What programs import. A name is a path in dist without the extension, such as "codec/json". */
export const entryPoints = Object.entries(manifest.exports).flatMap(([key, target]) =>
  typeof target === "string"
    ? []
    : {
        specifier: key.replace(".", "plexo"),
        name: nameOf(target.default),
        browserName: target.browser === undefined ? undefined : nameOf(target.browser),
      },
);

export const commandName = nameOf(manifest.bin.plexo);

/**
 * Returns the path in src, without the extension.
 * @param {string} name Of an entry point.
 */
export function sourceOf(name) {
  const parent = parents.get(name.split("/")[0] ?? "");
  return parent === undefined ? name : `${parent}/${name}`;
}
