/** A peer that takes only shorter messages than this end sends says so, and loses nothing else. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { bytesCodec } from "../../../../src/codec/bytes.ts";
import { Namespace } from "../../../../src/core/namespace.ts";
import { Neuron } from "../../../../src/core/neuron.ts";
import { PairGanglion } from "../../../../src/ganglion/pair/index.ts";
import { PubSubGanglion } from "../../../../src/ganglion/pubsub/index.ts";
import { until } from "../../../../src/testing/until.ts";
import { type IncidentLog, incidentsOf } from "../../../support/pairs.ts";

const Blob = new Neuron("Blob", new Namespace("dev.plexo.test"), bytesCodec);
const anyPort = { host: "127.0.0.1", port: 0 };

let opened: { close(): unknown }[];

beforeEach(() => {
  opened = [];
});

afterEach(async () => {
  for (const each of opened.reverse()) await each.close();
});

function keep<G extends PairGanglion | PubSubGanglion>(ganglion: G): G {
  opened.push(ganglion);
  return ganglion;
}

/** The lengths of the messages that arrive. */
function lengthsAt(ganglion: PairGanglion | PubSubGanglion): number[] {
  const lengths: number[] = [];
  ganglion.react(Blob, ({ length }) => void lengths.push(length));
  return lengths;
}

function failures(logs: readonly IncidentLog[]): unknown[] {
  return logs.flatMap((log) => log.of("connection-failed"));
}

describe.each([1_000, 100_000])("a subscriber that takes %i bytes", (messageBytesMax) => {
  test("gets all shorter messages, and another one all", async () => {
    const publisher = keep(new PubSubGanglion({ bind: anyPort }));
    await publisher.opened;
    // "as": it listens.
    const peers = [publisher.address as { host: string; port: number }];
    const narrow = keep(new PubSubGanglion({ peers, messageBytesMax }));
    const wide = keep(new PubSubGanglion({ peers }));
    const logs = [publisher, narrow].map(incidentsOf);
    const [few, all] = [lengthsAt(narrow), lengthsAt(wide)];
    await publisher.ready(Blob, { receivers: 2 });
    const lengths = [1, messageBytesMax + 1, messageBytesMax, 2];
    for (const length of lengths) await publisher.transmit(Blob, new Uint8Array(length));
    await until("both have got theirs", () => few.length === 3 && all.length === 4);
    expect([few, all]).toEqual([[1, messageBytesMax, 2], lengths]);
    expect(publisher.stats().dropped).toEqual({ unsendable: 1 });
    expect(logs[0]?.of("dropped")[0]?.message).toContain(
      `accepts no more than ${messageBytesMax}; raise messageBytesMax there`,
    );
    expect(failures(logs)).toEqual([]);
  });
});

test("a pair that takes only shorter messages gets these, also those that waited for it", async () => {
  const bound = keep(new PairGanglion({ bind: anyPort }));
  await bound.opened;
  for (const length of [1, 2_000, 2]) void bound.transmit(Blob, new Uint8Array(length));
  const narrow = keep(new PairGanglion({ connect: bound.address, messageBytesMax: 1_000 }));
  const logs = [bound, narrow].map(incidentsOf);
  const lengths = lengthsAt(narrow);
  await until("it has got them", () => lengths.length === 2);
  expect(lengths).toEqual([1, 2]);
  expect(bound.stats().dropped).toEqual({ unsendable: 1 });
  expect(failures(logs)).toEqual([]);
});
