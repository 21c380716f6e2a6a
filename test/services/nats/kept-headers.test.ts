/** The key and the expiry of a kept value in NATS headers. */
import { connect as connectBare, headers } from "@nats-io/transport-node";
import { describe, expect, onTestFinished, test } from "vitest";
import { Impulse } from "../../../src/core/impulse.ts";
import { Origin } from "../../../src/core/impulse-id.ts";
import { textNeuron } from "../../support/neurons.ts";
import { connect, startServer } from "./server.ts";

const Text = textNeuron();

describe.each([
  ["core NATS", {}, 58],
  ["a stream", { stream: { name: "KEYS" } }, 106 + Text.name.length],
])("over %s", (_, options, idByteCount) => {
  test("they arrive, unless they are invalid, copied, or do not fit", async () => {
    const server = await startServer({ jetstream: true, configuration: "max_payload: 4096" });
    const [here, there] = [await connect(server, options), await connect(server, options)];
    const bare = await connectBare({ servers: server.address });
    onTestFinished(() => bare.close());
    const seen = [];
    bare.subscribe(Text.name, { callback: (_error, message) => seen.push(message.headers) });
    await bare.flush();
    const got = [];
    await there.ganglion.react(Text, (_text, { key, staleAfterMs, sentAtMs }) => {
      got.push({ key, staleAfterMs, sentAtMs });
    }).ready;
    const origin = new Origin();
    let count = 0;
    const send = (marks, length = 1) => {
      const bytes = new Uint8Array(length).fill(0x78);
      const label = origin.label(count++);
      return here.ganglion.transduce(Impulse.ofBytes(Text, bytes, undefined, label, marks));
    };
    const keys = ["tank 1", "", " ü\r\nPlexo-Id: %", "€".repeat(256)];
    const sent = [...keys.map((key) => ({ key })), { staleAfterMs: 5_000 }, { staleAfterMs: 0 }];
    for (const marks of sent) await send(marks);
    // The send time takes 41 bytes, and keeps its place.
    await send({ key: "a", staleAfterMs: 1, sentAtMs: 7 }, 4096 - idByteCount - 41);
    await send({ key: "a", staleAfterMs: 1 }, 4096 - idByteCount);
    await expect.poll(() => got).toEqual([...sent, { sentAtMs: 7 }, {}]);
    await bare.flush();
    expect(seen[0].get("Plexo-Key")).toBe("tank%201");
    expect(seen[4].get("Plexo-Stale-After-Ms")).toBe("5000");

    got.length = 0;
    for (const given of [
      { "plexo-key": "a%2Eb", "Plexo-Stale-After-Ms": "9" },
      { "Plexo-Key": "%C3", "Plexo-Stale-After-Ms": "-1" },
      { "Plexo-Key": "x".repeat(257), "Plexo-Stale-After-Ms": "9".repeat(20) },
      { "Plexo-Key": "a", "Plexo-Stale-After-Ms": "9", "Plexo-Topic-Hash": "0badcafe" },
    ]) {
      const block = headers();
      for (const [name, value] of Object.entries(given)) block.set(name, value);
      bare.publish(Text.name, "x", { headers: block });
    }
    await expect.poll(() => got).toEqual([{ key: "a.b", staleAfterMs: 9 }, {}, {}, {}]);
  });
});
