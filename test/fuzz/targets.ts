/** Every decoder of bytes from outside, by the name of its file in `corpus`. */
import type { FuzzTarget } from "./target.ts";
import type { Conversation } from "./targets/zmtp-session.ts";

/** Each target is loaded separately with its decoder, because only scripts loaded then are measured. */
const loaders: Readonly<Record<string, () => Promise<FuzzTarget>>> = {
  envelope: async () => (await import("./targets/envelope.ts")).envelope,
  compact: async () => (await import("./targets/compact.ts")).compact,
  "impulse-id": async () => (await import("./targets/impulse-id.ts")).impulseId,
  "kept-message": async () => (await import("./targets/kept-message.ts")).keptMessage,
  "call-frame": async () => (await import("./targets/call-frame.ts")).callFrame,
  "call-mark": async () => (await import("./targets/call-mark.ts")).callMark,
  capnp: async () => (await import("./targets/capnp.ts")).capnp,
  "client-frame": async () => (await import("./targets/client.ts")).frame,
  "client-payload": async () => (await import("./targets/client.ts")).payload,
  "control-message": async () => (await import("./targets/control-message.ts")).controlMessage,
  protobuf: async () => (await import("./targets/protobuf.ts")).protobuf,
  pickle: async () => (await import("./targets/pickle.ts")).pickle,
  "structured-clone": async () => (await import("./targets/structured-clone.ts")).structuredClone,
  avro: async () => (await import("./targets/avro.ts")).avro,
  msgpack: async () => (await import("./targets/binary-codec.ts")).msgpack,
  cbor: async () => (await import("./targets/binary-codec.ts")).cbor,
  "epgm-packet": async () => (await import("./targets/epgm-packet.ts")).packet,
  "epgm-stream": async () => (await import("./targets/epgm-stream.ts")).stream,
  "mesh-beacon": async () => (await import("./targets/mesh.ts")).beacon,
  "mesh-gossip": async () => (await import("./targets/mesh.ts")).gossip,
  "nats-id": async () => (await import("./targets/nats-id.ts")).natsId,
  "websocket-session": async () => (await import("./targets/websocket.ts")).session,
  "websocket-json": async () => (await import("./targets/websocket.ts")).json,
  "websocket-guard": async () => (await import("./targets/websocket.ts")).guard,
  "zmtp-greeting": async () => (await import("./targets/zmtp-greeting.ts")).greeting,
  "zmtp-frames": async () => (await import("./targets/zmtp-frames.ts")).frames,
  "zmtp-command": async () => (await import("./targets/zmtp-command.ts")).command,
  "zmtp-metadata": async () => (await import("./targets/zmtp-metadata.ts")).metadata,
  "zmtp-session-pair": session({ socketType: "PAIR" }),
  "zmtp-session-bound": session({ socketType: "PAIR", admission: "by owner" }),
  "zmtp-session-pub": session({ socketType: "PUB" }),
  "zmtp-session-sub": session({ socketType: "SUB" }),
  "zmtp-curve-server": async () => (await import("./targets/zmtp-curve.ts")).curveServer,
  "zmtp-curve-client": async () => (await import("./targets/zmtp-curve.ts")).curveClient,
};

export const targetNames: readonly string[] = Object.keys(loaders);

function session(conversation: Conversation): () => Promise<FuzzTarget> {
  return async () => (await import("./targets/zmtp-session.ts")).sessionOf(conversation);
}

/** @throws {Error} if there is no target with this name. */
export async function loadTarget(name: string): Promise<FuzzTarget> {
  const load = loaders[name];
  if (load === undefined) throw new Error(`no target ${name}, but ${targetNames.join(", ")}`);
  return await load();
}
