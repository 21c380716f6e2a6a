/** nats.js with `@nats-io/kv`: a bucket of keys and values on the server. */
import { Kvm } from "@nats-io/kv";
import { connect } from "@nats-io/transport-node";
import type { Reading } from "./reading.ts";
import type { KeptRival, Place, Told } from "./rival.ts";

export const natsBucket: KeptRival = {
  async keep(place, readings) {
    const connection = await open(place);
    const bucket = await new Kvm(connection).create(place.name);
    for (let start = 0; start < readings.length; start += 1_000) {
      const batch = readings.slice(start, start + 1_000);
      await Promise.all(batch.map((each) => bucket.put(each.tank, JSON.stringify(each))));
    }
    return { port: place.port, close: () => connection.close() };
  },
  join(place) {
    const opening = open(place);
    const bucket = opening.then((connection) => new Kvm(connection).open(place.name));
    const readings = new Map<string, Reading>();
    const watch = async (told: Told): Promise<void> => {
      for await (const entry of await (await bucket).watch()) {
        readings.set(entry.key, entry.json<Reading>());
        told("value");
      }
    };
    return {
      connected: () => bucket,
      follow: (told) => void watch(told),
      close: async () => (await opening).close(),
    };
  },
};

function open({ port }: Place) {
  return connect({ servers: `127.0.0.1:${port}` });
}
