/** The JSON messages of a WebSocket session: hello, welcome and notices. Also the close codes. */
import { parseBoundedJson } from "../../util/bounded-json.ts";
import { PeerError } from "../../util/errors.ts";

export const subprotocol = "plexo.v1";

export * as closeCodes from "./close-codes.ts";

/** The close reason that tells an expired login from other refusals. Clients compare the text. */
export const expiredLoginReason = "the login has expired";

/** What either side says about a topic whose handler is full. The empty text stands for all topics. */
export interface FlowNotice {
  /** The peer must hold back the topic. A repeat reports progress. */
  readonly hold?: string;
  readonly release?: string;
  /** Reports progress in a held topic, without letting a message pass. */
  readonly progress?: string;
  /** True when a round of its backlog begins, false when the last one has ended. */
  readonly backlog?: boolean;
}

/** What a client says about itself, in its hello and whenever it changes. */
export interface ClientNotice extends FlowNotice {
  readonly subscribe?: readonly string[];
  readonly unsubscribe?: readonly string[];
  /** The topics of which it keeps values; `>` for a bridge. */
  readonly serve?: readonly string[];
  /** True if it belongs to a plexus, and so responds to control messages. */
  readonly isNode?: boolean;
  readonly isWatcher?: boolean;
  /** True if its timers are throttled. */
  readonly isHidden?: boolean;
  /** Asks the server to confirm this notice. */
  readonly sync?: number;
  /** The page is being unloaded, so the session ends with the connection. */
  readonly isLeaving?: boolean;
}

export interface Hello extends ClientNotice {
  /** Random, and the same for the client's lifetime. It identifies the session. */
  readonly secret: string;
  readonly token?: string | undefined;
  /** From the last `Welcome`; absent at first. */
  readonly epoch?: string | undefined;
  /** From the last `Welcome`. The server refuses the client if its user has changed. */
  readonly login?: string | undefined;
  /** Always true, and not read; see docs/protocols/websocket.md. */
  readonly isExtended?: boolean;
  readonly readsSchemas?: boolean;
  readonly receivedCount: number;
}

export interface ServerNotice extends FlowNotice {
  readonly isNode?: boolean;
  /** How many messages for the client were dropped since its session began. */
  readonly droppedCount?: number;
  /** Confirms the notices up to this `sync`. */
  readonly synced?: number;
  /** `SENDER TOPIC`: the server withholds these heartbeats, and will report when they stop. */
  readonly covered?: string;
  /** They have stopped. */
  readonly uncovered?: string;
}

export interface Welcome extends ServerNotice {
  /** Identifies the session. It equals that of the hello if the session was resumed. */
  readonly epoch: string;
  /** A hash of the secret and the user, if the client has one. */
  readonly login?: string | undefined;
  readonly receivedCount: number;
  /** The names of both ends in control messages. */
  readonly server: string;
  readonly client: string;
  readonly messageBytesMax: number;
  readonly pingMs: number;
  /** As in the hello. */
  readonly isExtended?: boolean;
  readonly readsSchemas?: boolean;
  /** The id of the server's outermost plexus, if the client has a user, which only handlers there know. */
  readonly home?: string | undefined;
  /** The patterns that the client may send and receive. */
  readonly send: readonly string[];
  readonly receive: readonly string[];
}

type Kind = "text" | "texts" | "count" | "flag";
/** A kind that ends with `?` is optional. */
type Shape<T> = Readonly<Record<keyof T, Kind | `${Kind}?`>>;

export const clientNoticeShape: Shape<ClientNotice> = {
  hold: "text?",
  release: "text?",
  progress: "text?",
  backlog: "flag?",
  subscribe: "texts?",
  unsubscribe: "texts?",
  serve: "texts?",
  isNode: "flag?",
  isWatcher: "flag?",
  isHidden: "flag?",
  sync: "count?",
  isLeaving: "flag?",
};

export const helloShape: Shape<Omit<Hello, keyof ClientNotice>> = {
  secret: "text",
  token: "text?",
  epoch: "text?",
  login: "text?",
  isExtended: "flag?",
  readsSchemas: "flag?",
  receivedCount: "count",
};

export const serverNoticeShape: Shape<ServerNotice> = {
  hold: "text?",
  release: "text?",
  progress: "text?",
  backlog: "flag?",
  isNode: "flag?",
  droppedCount: "count?",
  synced: "count?",
  covered: "text?",
  uncovered: "text?",
};

export const welcomeShape: Shape<Omit<Welcome, keyof ServerNotice>> = {
  epoch: "text",
  login: "text?",
  receivedCount: "count",
  server: "text",
  client: "text",
  messageBytesMax: "count",
  pingMs: "count",
  isExtended: "flag?",
  readsSchemas: "flag?",
  home: "text?",
  send: "texts",
  receive: "texts",
};

/**
 * Ignores unknown members, which a later version may add.
 * @throws {PeerError} unless the text is a JSON object of this shape.
 */
export function readJson<T>(text: string, shape: Shape<T>): T {
  let value: Record<string, unknown> | null;
  try {
    value = parseBoundedJson(text) as typeof value;
  } catch (cause) {
    throw new PeerError("a message that is not JSON", { cause });
  }
  if (typeof value !== "object" || value === null) throw new PeerError("JSON that is no object");
  for (const [name, kind] of Object.entries<string>(shape)) {
    const member = value[name];
    if (member === undefined ? kind.endsWith("?") : kind.replace("?", "") === kindOf(member))
      continue;
    throw new PeerError(`a message whose member ${name} is invalid`);
  }
  // "as": the shape is typed by the same interface.
  return value as T;
}

function kindOf(value: unknown): Kind | undefined {
  if (typeof value === "string") return "text";
  if (typeof value === "boolean") return "flag";
  if (Array.isArray(value))
    return value.every((each) => kindOf(each) === "text") ? "texts" : undefined;
  return Number.isSafeInteger(value) && (value as number) >= 0 ? "count" : undefined;
}
