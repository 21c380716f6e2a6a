/**
 * Runs all tests of `npm test` on the newest supported Node. Runs sockets, codecs and the smoke tests on the two
 * newest versions other than the one that runs this script.
 * With `--all` it runs every test that another Node may break, on each other version. The versions are installed
 * from npm into .cache/nodes, and stay there until that folder is deleted.
 */
import process from "node:process";
import { obtainNode } from "./obtain-node.js";
import { finishWith } from "./reports.js";
import { runVitest } from "./run-vitest.js";

const newest = "26";
const supported = ["20", "22", "24", newest];

const closeToNode = [
  "src/io/",
  "src/codec/",
  "test/integration/io/",
  "test/integration/codec/",
  "test/integration/smoke/",
];
const all = [
  "src/",
  "demo/",
  "test/unit/",
  "test/integration/",
  "test/services/package/",
  "test/services/tools/",
];

/**
 * What uses no module of Node, and so is the same on each: protocol cores, routing, and our own tools. What
 * foreign peers say is tested once: here it would come by the same sockets as what plexo says.
 */
const sameOnAll = [
  "src/{codec/json-schema,inspect/monitor,protocol}/**",
  "src/plexus/*.test.ts",
  "src/plexus/!(history|kept|requests)/*.test.ts",
  "src/testing/!(ganglion-cases).test.ts",
  "test/*/{docs,model,monitor,plexus,scripts,transcripts,types-file,why,zmtp}/**",
];

const options = [
  "--tags-filter=!long || node",
  // The suite of ganglia is repeated inside a plexus: routing again. Those tests have these words in their names.
  "--testNamePattern=^(?!.*in a plexus: )",
];
const env = { TEST_EXCLUDE: sameOnAll.join(" ") };
const isAll = process.argv.includes("--all");
const files = isAll ? all : closeToNode;

finishWith([
  ...runVitest({
    label: `npm test on Node ${newest}`,
    node: obtainNode(newest),
    files: [],
    options: ["--project=unit", "--project=smoke", "--tags-filter=!long"],
    // Properties then run as many tries as in `npm test`.
    env: { npm_lifecycle_event: "test" },
  }),
  ...supported
    .filter((line) => line !== process.versions.node.split(".")[0])
    .slice(isAll ? 0 : -2)
    .flatMap((line) =>
      runVitest({ label: `Node ${line}`, node: obtainNode(line), files, options, env }),
    ),
]);
