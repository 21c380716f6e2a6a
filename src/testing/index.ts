/**
 * The entry point `plexo/testing`: a network for unit tests, conformance suites for codecs and
 * ganglia, and a simulated network.
 */
export type { Machine } from "../protocol/state-machine.ts";
export { type CodecCase, type CodecSubject, codecCases, type GoldenBytes } from "./codec-cases.ts";
export {
  type Capabilities,
  type GanglionCase,
  type GanglionWorld,
  ganglionCases,
  ganglionCasesFor,
} from "./ganglion-cases.ts";
export type { Random } from "./random.ts";
export type { LinkFaults } from "./sim/link.ts";
export type { SimNode, SimNodeOptions } from "./sim/sim-node.ts";
export { type SimEvent, SimNetwork, type SimNetworkOptions } from "./sim-network.ts";
export { TestNetwork } from "./test-network.ts";
export { turn, until } from "./until.ts";
