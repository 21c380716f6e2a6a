/**
 * Reads and writes the Cap'n Proto struct of a heartbeat. pyplexo's struct has only the instance
 * id; plexo adds all other fields.
 */
import type { CapnpStruct } from "../../capnp/reader.ts";
import type { CapnpWriter } from "../../capnp/writer.ts";
import type { Heartbeat } from "./message.ts";
import { encodeTypeName, readTypeName, startMessage } from "./message-fields.ts";
import { checkCount, controlLimits } from "./message-rules.ts";

const flagBits = {
  voter: 1n,
  hello: 2n,
  leaving: 4n,
  compact: 8n,
  talks: 16n,
  calls: 32n,
  watches: 64n,
  probes: 128n,
  declines: 256n,
} as const;

/** The upper half of the flags holds the view digest, so that the struct keeps its size. */
const viewDigestShift = 32n;

export function readHeartbeat(root: CapnpStruct, bytes: Uint8Array): Heartbeat {
  const flags = root.uint64(1);
  const viewDigest = flags >> viewDigestShift;
  return {
    kind: "heartbeat",
    instanceId: root.uint64(0),
    voter: (flags & flagBits.voter) !== 0n,
    hello: (flags & flagBits.hello) !== 0n,
    leaving: (flags & flagBits.leaving) !== 0n,
    compact: (flags & flagBits.compact) !== 0n,
    talks: (flags & flagBits.talks) !== 0n,
    calls: (flags & flagBits.calls) !== 0n,
    watches: (flags & flagBits.watches) !== 0n,
    probes: (flags & flagBits.probes) !== 0n,
    ...((flags & flagBits.declines) !== 0n && { declines: true }),
    ...(viewDigest !== 0n && { viewDigest }),
    intervalMs: Number(root.uint64(2)),
    digest: root.uint64(3),
    listeningDigest: root.uint64(4),
    listeningCount: Number(root.uint64(5)),
    listening: readListening(root, bytes),
  };
}

export function writeHeartbeat(heartbeat: Heartbeat): CapnpWriter {
  const flags =
    (heartbeat.voter ? flagBits.voter : 0n) |
    (heartbeat.hello ? flagBits.hello : 0n) |
    (heartbeat.leaving ? flagBits.leaving : 0n) |
    (heartbeat.compact ? flagBits.compact : 0n) |
    (heartbeat.talks ? flagBits.talks : 0n) |
    (heartbeat.calls ? flagBits.calls : 0n) |
    (heartbeat.watches ? flagBits.watches : 0n) |
    (heartbeat.probes ? flagBits.probes : 0n) |
    (heartbeat.declines ? flagBits.declines : 0n) |
    ((heartbeat.viewDigest ?? 0n) << viewDigestShift);
  const data = [
    heartbeat.instanceId,
    flags,
    BigInt(heartbeat.intervalMs),
    heartbeat.digest,
    heartbeat.listeningDigest,
    BigInt(heartbeat.listeningCount),
  ];
  const { listening } = heartbeat;
  const pointerCount = listening.length === 0 ? 0 : 1;
  const writer = startMessage(data, { dataWordCountMin: 1, pointerCount });
  if (listening.length > 0) writer.root.texts(0, listening.map(encodeTypeName));
  return writer;
}

function readListening(root: CapnpStruct, bytes: Uint8Array): readonly string[] {
  const names = root.list(0);
  if (names === undefined) return [];
  checkCount("names of types listened to", names.count, controlLimits.listeningNamesMax);
  return Array.from({ length: names.count }, (_, index) => readTypeName(bytes, names.text(index)));
}
