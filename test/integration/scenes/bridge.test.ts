/** A plexus that only forwards messages ("bridge") does not decode them. */
import { expect, test } from "vitest";
import { unfitBytes } from "../../support/counting-codec.ts";
import { type Member, Scene } from "../../support/scenes/scene.ts";

const long = "x".repeat(200_000);

/** Creates two plexuses. One has a pair with the bridge, the other has pub/sub with it. */
async function around(scene: Scene, bridge: Member): Promise<readonly [Member, Member]> {
  const [left, right] = [scene.member("left"), scene.member("right")];
  await scene.pair(left, bridge);
  await scene.pubsub(bridge, right);
  await scene.ready();
  return [left, right];
}

async function exchange(scene: Scene, left: Member, right: Member): Promise<void> {
  for (const text of ["1", long]) await left.plexus.transmit(left.text, text);
  for (const text of ["2", long]) await right.plexus.transmit(right.text, text);
  await scene.settle();
}

const heard = ["left", "right"].flatMap((name) =>
  ["1", "2", long, long].map((text) => `${name} ${text}`),
);

test("a bridge that has adapted a neuron forwards its messages without decoding or encoding them", async () => {
  await using scene = new Scene();
  const bridge = await scene.bridge("bridge");
  const [left, right] = await around(scene, bridge);
  await exchange(scene, left, right);
  expect(scene.heard).toEqual(heard);
  expect(bridge.text.codec).toMatchObject({ encoded: 0, decoded: 0 });
  for (const { text } of [left, right])
    expect(text.codec).toMatchObject({ encoded: 2, decoded: 2 });
  expect(bridge.plexus.stats()).toMatchObject({ received: 4, sent: 4, delivered: 0, dropped: {} });
});

test("a bridge that has adapted a pattern also forwards types that it does not know", async () => {
  await using scene = new Scene();
  const bridge = scene.stranger("bridge");
  await bridge.plexus.adapt("dev.>");
  const [left, right] = await around(scene, bridge);
  await exchange(scene, left, right);
  expect(scene.heard).toEqual(heard);
  expect(bridge.plexus.stats()).toMatchObject({ received: 4, sent: 4, dropped: {} });
});

test("a payload that cannot be decoded is forwarded unchanged", async () => {
  await using scene = new Scene();
  const bridge = await scene.bridge("bridge");
  const [left, right] = await around(scene, bridge);
  const raw: string[] = [];
  right.plexus.reactRaw(right.text, (bytes) => void raw.push(bytes.join()));
  await left.plexus.transmitRaw(left.text, unfitBytes);
  await scene.settle();
  expect(raw).toEqual([unfitBytes.join()]);
  expect(bridge.text.codec.decoded).toBe(0);
  expect(bridge.incidents).toEqual([]);
});

test("a bridge with several reactants decodes a message once, and forwards the original bytes", async () => {
  await using scene = new Scene();
  const bridge = scene.member("bridge");
  scene.hear("bridge too", bridge.plexus, bridge.text);
  const [left, right] = await around(scene, bridge);
  await left.plexus.transmit(left.text, "ale");
  await scene.settle();
  expect(scene.heard).toEqual(["bridge ale", "bridge too ale", "left ale", "right ale"]);
  expect(bridge.text.codec).toMatchObject({ encoded: 0, decoded: 1 });
  expect(right.text.codec.decoded).toBe(1);
});

test("a message that the bridge itself transmits is encoded once for all networks", async () => {
  await using scene = new Scene();
  const bridge = scene.member("bridge");
  const [left, right] = await around(scene, bridge);
  await bridge.plexus.transmit(bridge.text, "ale");
  await scene.settle();
  expect(scene.heard).toEqual(["bridge ale", "left ale", "right ale"]);
  expect(bridge.text.codec).toMatchObject({ encoded: 1, decoded: 0 });
  for (const { text } of [left, right])
    expect(text.codec).toMatchObject({ encoded: 0, decoded: 1 });
});
