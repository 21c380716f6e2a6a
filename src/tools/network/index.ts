/**
 * The entry point `plexo/network`: discovers the programs and types on a network, and diagnoses
 * them.
 */
export type {
  KeptDescription,
  LinkDescription,
  SchemaText,
} from "../../plexus/network/description.ts";
export {
  Network,
  type NetworkChange,
  type NetworkNode,
  type NetworkSnapshot,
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
