/** The entry point `plexo/network`: what is on the network, as data. */
export type { LinkDescription, SchemaText } from "../plexus/network/description.ts";
export {
  Network,
  type NetworkChange,
  type NetworkNode,
  type NetworkType,
  placesOf,
  type Trouble,
  type TypeListener,
  type TypeSender,
  type TypeWaiter,
} from "./network.ts";
export { diagnose } from "./why/diagnose.ts";
export {
  type ExplainOptions,
  explain,
  type Finding,
  type FindingCause,
  type Obstacles,
} from "./why/explain.ts";
