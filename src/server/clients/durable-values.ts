/** Passes the durable values of clients to the server's store, where they outlive their clients. */

import { randomBytes } from "node:crypto";
import type { Neuron } from "../../core/neuron.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { Refusal } from "../../protocol/client/check-header.ts";
import {
  type DurableChange,
  type DurableValue,
  prepareStore,
  reportRemainingValue,
} from "../store/durable-changes.ts";
import { SentStore } from "../store/sent-store.ts";
import { type Access, checkKey } from "./access.ts";
import type { Declared, Value } from "./declared-type.ts";
import type { Hub } from "./hub.ts";
import type { Session } from "./sessions.ts";

type Withdrawal = Omit<Value, "payload">;

/** For the clients that have named no session. */
const names = new WeakMap<Session, string>();

/** See `Catalog.store`. */
export async function storeValue(
  hub: Hub,
  access: Access,
  value: Value,
  session: Session,
  seq: number,
): Promise<void> {
  const { payload, type } = value;
  const change = prepare(hub, value, session, seq);
  const ownField = type.keep === true ? undefined : type.keep;
  const keyField = access.keyReader === undefined ? ownField : access.keyReader.field;
  const shownOf: DurableValue["shownOf"] = (key) =>
    type.keep === undefined ? [] : (hub.replicaOf(access)?.entriesOf(key) ?? []);
  await hub.catalog.store({ ...change, payload, keyField, schema: type.schema, shownOf }, (key) =>
    checkKey(access, key, "key"),
  );
}

/** See `Catalog.delete`. */
export async function deleteValue(
  hub: Hub,
  withdrawal: Withdrawal,
  session: Session,
  seq: number,
): Promise<void> {
  const change = prepare(hub, withdrawal, session, seq);
  // The server's type may have keys although the client's has none.
  const key = withdrawal.type.keep === true ? undefined : change.key;
  await hub.catalog.delete({ ...change, key });
  checkDeletion(hub, withdrawal.type, change);
}

/** Reports a value that remains after a deletion; see `reportRemainingValue`. */
export function checkDeletion(hub: Hub, type: Declared, change: DurableChange): void {
  const state = hub.replicaOf({ type, keyReader: undefined })?.open(undefined);
  // It rejects only when the server closes.
  void state?.ready
    .then(() => reportRemainingValue(hub.plexus, change, state.source))
    .catch(() => {})
    .finally(() => state.close());
}

/** @throws {Refusal} if the server cannot store the type. */
function prepare(
  hub: Hub,
  { type, key, sentMs }: Withdrawal,
  session: Session,
  seq: number,
): DurableChange {
  const { plexus, declarations } = hub.catalog;
  const { topic } = type;
  const isEmbedded = SentStore.of(plexus) === undefined;
  const declared = declarations.get(topic)?.neuron;
  if (isEmbedded && declared?.isDurable) useDeclared(plexus, declared);
  const problem =
    isEmbedded && !declared?.isDurable
      ? "it is not a durable neuron in the server's types"
      : prepareStore(plexus, topic);
  if (problem !== undefined)
    throw new Refusal("unavailable", `${topic} cannot be stored: ${problem}`);
  const name = session.id?.slice(0, 16) ?? names.get(session) ?? randomBytes(12).toString("base64");
  names.set(session, name);
  const hasKeys = declared?.isKept ? declared.hasKeys : type.keep !== true;
  const staleAfterMs = declared?.staleAfterMs ?? type.staleAfterMs;
  const client = { session: name, seq, sentMs };
  return { topic, hasKeys, key: hasKeys ? key : undefined, staleAfterMs, client };
}

/** Makes the plexus store a topic by its neuron in `types`, which the program may not have used yet. */
export function useDeclared(plexus: Plexus, declared: Neuron): void {
  plexus.internals.host.synapseOf(declared);
}
