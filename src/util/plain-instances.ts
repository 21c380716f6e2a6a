/** Class instances that codecs treat as plain objects, because their own fields are all their data. */
import { shareState } from "./package-copies.ts";

export const instances: {
  /** Instances made from decoded plain objects. A program may send them on, in any message. */
  readonly restored: WeakSet<object>;
  /** The instance that the neuron of its class is encoding. */
  sent: unknown;
  /** A codec refuses an instance that `mayBeCopy`, unless a neuron tries again with "accepted". */
  copies: "refused" | "accepted" | undefined;
} = shareState("instances", {
  restored: new WeakSet(),
  sent: undefined,
  copies: undefined,
});

/** The prototypes of all restored instances. */
export const restoredPrototypes: WeakSet<object> = shareState("prototypes", new WeakSet());

export function isPlainInstance(value: object): boolean {
  if (isRestored(value)) return true;
  if (value === instances.sent) return hasOnlySentFields(value);
  if (!mayBeCopy(value)) return false;
  instances.copies ??= "refused";
  return instances.copies === "accepted";
}

export function isRestored(value: object): boolean {
  return instances.restored.has(value);
}

/** Whether this looks like a copy or proxy of a received value. A new instance of its class does too. */
export function mayBeCopy(value: object): boolean {
  return restoredPrototypes.has(Object.getPrototypeOf(value) as object) && hasOnlySentFields(value);
}

/** A getter may read a symbol or a non-enumerable field, which no codec sends. */
function hasOnlySentFields(value: object): boolean {
  return Reflect.ownKeys(value).length === Object.keys(value).length;
}

/** Whether this is the `Object.prototype` of any realm. */
export function isObjectPrototype(prototype: object): boolean {
  if (prototype === Object.prototype) return true;
  return Reflect.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, "isPrototypeOf");
}
