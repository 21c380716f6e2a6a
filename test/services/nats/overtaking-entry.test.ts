/** The stream and the bucket deliver independently, so a bucket's entry can overtake its message. */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { join } from "./brewery.ts";
import { startServer } from "./server.ts";
import { Target } from "./settings-site.ts";

async function program(server) {
  const plexus = new Plexus({ ganglia: [(await join(server)).ganglion] });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close());
  return plexus;
}

/** The first frame of the NATS protocol in the text, if that is complete. */
function firstFrameOf(text: string): string | undefined {
  const [line, payloadLength] = /^(?:H?MSG .* (\d+)|.*)\r\n/.exec(text) ?? [];
  if (line === undefined) return undefined;
  const length = line.length + (payloadLength === undefined ? 0 : Number(payloadLength) + 2);
  return text.length < length ? undefined : text.slice(0, length);
}

/** A relay that can hold back all messages from the server, except the entries of buckets. */
async function openRelay({ port }) {
  let held;
  const relay = createServer((client) => {
    const server = client.pipe(connect(port, "127.0.0.1"));
    for (const socket of [client, server]) socket.on("error", () => {});
    let text = "";
    server.on("data", (bytes) => {
      text += bytes.toString("latin1");
      for (let frame = firstFrameOf(text); frame !== undefined; frame = firstFrameOf(text)) {
        text = text.slice(frame.length);
        const forward = () => client.write(frame, "latin1");
        if (held !== undefined && /^H?MSG (?!\$KV)/.test(frame)) held.push(forward);
        else forward();
      }
    });
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void relay.close());
  return {
    address: `127.0.0.1:${relay.address().port}`,
    hold: () => (held = []),
    release() {
      for (const forward of held) forward();
      held = undefined;
    },
  };
}

test.each([1, 2])(
  "a setting returns after %d overrides that the bucket has delivered first",
  async (count) => {
    const server = await startServer({ jetstream: true });
    const relay = await openRelay(server);
    const [owner, reader] = [await program(relay), await program(server)];
    const states = [owner.state(Target), reader.state(Target)];
    await Promise.all(states.map(({ ready }) => ready));
    const expectFresh = async (degrees) => {
      const entry = { value: { degrees }, isStale: false };
      await expect
        .poll(() => states.map((state) => state.entry("A")))
        .toMatchObject([entry, entry]);
    };
    await owner.transmit(Target, { tank: "A", degrees: 20 });
    await expectFresh(20);
    const schedulers = await Promise.all(Array.from({ length: count }, () => program(server)));
    relay.hold();
    for (const [degrees, scheduler] of schedulers.entries()) {
      await scheduler.transmit(Target, { tank: "A", degrees });
      const stored = { value: { degrees }, stale: { reason: "restored" } };
      await expect.poll(() => states[0].entry("A")).toMatchObject(stored);
    }
    relay.release();
    await expectFresh(count - 1);
    for (const scheduler of schedulers) scheduler.withdraw(Target, "A");
    await expectFresh(20);
  },
);
