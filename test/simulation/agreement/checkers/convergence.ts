/**
 * G3 and G4, convergence: after the faults have ended, all nodes hold equal records, every type in use
 * has a record, and no two types share an address. This takes at most five heartbeat intervals and 5 s.
 * If messages are still lost, this is only very likely, so a run may then take longer, but not for
 * ever.
 */
import type { AddressRecord } from "../../../../src/protocol/consensus/record.ts";
import type { AgreementHost, Running } from "../agreement-host.ts";

export const convergenceName = "G4 convergence";

/** The maximum time for convergence, in milliseconds. */
export function convergenceMsMax(intervalsMs: readonly number[]): number {
  return 5 * Math.max(...intervalsMs, 0) + 5_000;
}

/**
 * Describes the first difference from convergence; undefined if there is none.
 * @param typeNames The real types. Two forged ones may share an address: if there are votes for more
 *   types than addresses, they cannot be moved.
 */
export function convergenceProblem(
  hosts: readonly AgreementHost[],
  typeNames: ReadonlySet<string>,
): string | undefined {
  const running = hosts.flatMap((host) => host.running ?? []);
  const [first, ...others] = running;
  if (first === undefined) return undefined;
  for (const other of others) {
    const problem = differenceOf(first, other);
    if (problem !== undefined) return problem;
  }
  return sharedAddress(first, typeNames) ?? running.flatMap((node) => unsettledUse(node) ?? [])[0];
}

function differenceOf(left: Running, right: Running): string | undefined {
  const names = new Set([...left.records.keys(), ...right.records.keys()]);
  for (const typeName of names) {
    const [ours, theirs] = [left.agreement.record(typeName), right.agreement.record(typeName)];
    if (textOf(ours) === textOf(theirs)) continue;
    return (
      `${typeName} is ${textOf(ours)} at ${left.instanceId}, ` +
      `but ${textOf(theirs)} at ${right.instanceId}`
    );
  }
  return undefined;
}

/**
 * Finds two types with the same address. Nodes of pyplexo may cause this for their own types, because
 * they never move.
 */
function sharedAddress({ agreement }: Running, typeNames: ReadonlySet<string>): string | undefined {
  const ownerOf = new Map<number, AddressRecord>();
  for (const record of agreement.records()) {
    const owner = ownerOf.get(record.address);
    ownerOf.set(record.address, record);
    if (owner === undefined || (owner.pyplexo && record.pyplexo)) continue;
    if (!typeNames.has(owner.typeName) && !typeNames.has(record.typeName)) continue;
    return `${record.typeName} and ${owner.typeName} share address ${record.address}`;
  }
  return undefined;
}

/**
 * Finds a type without a record, or one that a node does not send to or listen at the address in the
 * record.
 */
function unsettledUse({ agreement, instanceId, uses, routes }: Running): string | undefined {
  for (const [typeName, { sends, listens }] of uses) {
    const record = agreement.record(typeName);
    if (record === undefined) return `${typeName}, used by ${instanceId}, has no record`;
    const route = routes.get(typeName);
    if (listens && route?.listen.includes(record.address) !== true) {
      return `${instanceId} does not listen to ${typeName} at ${record.address}`;
    }
    if (sends && route?.send.includes(record.address) !== true) {
      return `${instanceId} does not send ${typeName} to ${record.address}`;
    }
  }
  return undefined;
}

function textOf(record: AddressRecord | undefined): string {
  if (record === undefined) return "unknown";
  return `at ${record.address} in epoch ${record.epoch}${record.pyplexo ? " by pyplexo" : ""}`;
}
