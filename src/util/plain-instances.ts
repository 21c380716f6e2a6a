/** Class instances that codecs treat as plain objects, because their own fields are all their data. */
import { shareState } from "./package-copies.ts";

export const instances: {
  /** Made from decoded plain objects. A program may send them on, in any message. */
  readonly restored: WeakSet<object>;
  /** The instance that the neuron of its class is encoding. */
  sent: unknown;
} = shareState("instances", { restored: new WeakSet(), sent: undefined });

export function isPlainInstance(value: object): boolean {
  if (instances.restored.has(value)) return true;
  // A getter may read a symbol or a non-enumerable field, which no codec sends.
  return value === instances.sent && Reflect.ownKeys(value).length === Object.keys(value).length;
}

/** Whether this is the `Object.prototype` of any realm. */
export function isObjectPrototype(prototype: object): boolean {
  if (prototype === Object.prototype) return true;
  return Reflect.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, "isPrototypeOf");
}
