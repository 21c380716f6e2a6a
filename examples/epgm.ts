/**
 * Reliable multicast without a plexus: one node sends to a group, and every node that has joined it
 * receives.
 */
import { openEpgm } from "plexo/epgm";

const port = Number(process.argv[2] ?? 5560);
const group = "239.255.76.1";

// Both nodes stay on this machine. On two hosts, each needs `groupKey` or `open: true`.
const cellar = await openEpgm({ port });
const office = await openEpgm({ port });

await office.join(group, {
  message: ([topic, body]) => console.log(`${text(topic)}: ${text(body)}`),
  gap: ({ source, packetCount }) => console.log(`${packetCount} packets of ${source} are lost`),
  finished: () => {
    console.log("the cellar has closed");
    void office.close();
  },
});

const channel = await cellar.join(group);
for (const celsius of [11.4, 11.9, 12.3]) {
  await channel.send([bytes("tank A"), bytes(`${celsius} °C`)]);
}
// Sends what is still queued, repeats lost packets for another second, and announces its end.
await cellar.close();

function bytes(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}

function text(value: Uint8Array | undefined): string {
  return new TextDecoder().decode(value);
}
