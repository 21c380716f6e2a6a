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
  type TypeListener,
  type TypeSender,
} from "./network.ts";
export { diagnose } from "./why/diagnose.ts";
export {
  type ExplainOptions,
  explain,
  type Finding,
  type FindingCause,
  type Obstacles,
} from "./why/explain.ts";
