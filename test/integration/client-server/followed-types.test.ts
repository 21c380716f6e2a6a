/** What `plexo serve` without `--types` knows of a setting, from its followers and from its store. */
import { expect, test } from "vitest";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { Celsius, reading, Wire } from "./wire.ts";

const [topics, state] = [`/topics/${Celsius.name}`, `/state/${Celsius.name}`];
const durable = { isDurable: true };

async function start(file: (name: string) => string, ...flags: string[]) {
  const served = await startServe(["pubsub://127.0.0.1:0", "--store", file("store"), ...flags]);
  const connect = (token = served.token) => Wire.connect(served.socketUrl, { token });
  const restart = async () => {
    served.command.child.kill("SIGKILL");
    await served.command.exitCode;
    return await start(file, ...flags);
  };
  return { ...served, connect, restart };
}

test("a follower that may write declares a setting, and the store remembers its key field", async () => {
  const file = makeFolder();
  const first = await start(file, "--read-token-file", file("read"));
  const reader = await first.connect(first.reader.token);
  await reader.command({ op: "subscribe", type: reader.declare(Celsius, { keep: "value" }) });
  expect(await first.json(topics, { tank: "A", value: 1 })).toMatchObject({ status: 404 });

  const device = await first.connect();
  device.start({ op: "state", type: device.declare(Celsius, durable) });
  await device.roundTrip();
  expect(await first.json("/topics")).toMatchObject([{ kept: { keyField: "tank" } }]);
  expect(await first.json(topics, { tank: "A", value: "cold" })).toMatchObject({ status: 422 });
  expect(await first.json(topics, { tank: "", value: 2 })).toMatchObject({ status: 400 });
  expect(await first.json(topics, { tank: "A", value: 3 })).toMatchObject({ key: "A" });
  await device.line({ op: "entry", text: reading("A", 3) });
  expect(device.all({ op: "entry", key: "" })).toEqual([]);

  const second = await first.restart();
  expect(await second.json(topics, { tank: "B", value: 4 })).toMatchObject({ key: "B" });
  const mistaken = await second.connect();
  await mistaken.command({ op: "subscribe", type: mistaken.declare(Celsius, { keep: "value" }) });
  expect(await second.json(topics, { tank: "C", value: 5 })).toMatchObject({ key: "C" });
  expect(await second.json(`${topics}?key=`, { tank: "", value: 6 })).toMatchObject({ key: "" });
});

test("a post can give the key of a setting instead of its stored key field", async () => {
  const served = await start(makeFolder());
  const page = await served.connect();
  await page.publish(page.declare(Celsius, { ...durable, schema: undefined }), reading("A", 1));
  await expect.poll(() => served.json(topics, { tank: "B", value: 2 })).toMatchObject({ key: "B" });
  expect(await served.json(`${topics}?key=C`, { value: 3 })).toMatchObject({ key: "C" });
  expect(await served.json(topics, { value: 4 })).toMatchObject({ status: 400 });
});

test("a publisher overrules a follower, also after it has gone", async () => {
  const served = await start(makeFolder());
  const follower = await served.connect();
  const schema = { notation: "json-schema", text: '{"type":"object","required":["room"]}' };
  const type = follower.declare(Celsius, { ...durable, schema, keep: "room" });
  await follower.command({ op: "subscribe", type });
  const post = () => served.json(topics, { tank: "A", value: 1 });
  expect(await post()).toMatchObject({ status: 422 });
  const sensor = await served.connect();
  await sensor.publish(sensor.declare(Celsius, { keep: undefined }), reading("A", 2));
  await expect.poll(post).toMatchObject({ kept: false });
  sensor.socket.close(1000);
  await expect.poll(() => served.json("/topics")).toEqual([]);
  expect(await post()).toMatchObject({ kept: false });
});

test("a durable post with an unknown key is refused, and --stale-after spares a setting", async () => {
  const first = await start(makeFolder(), "--stale-after", "1ms");
  const page = await first.connect();
  await page.command({ op: "subscribe", type: page.declare(Celsius, durable) });
  await page.publish(page.declare(Celsius, { ...durable, keep: "*" }), reading("A", 1), {
    key: "a",
  });
  const value = { tank: "B", value: 2 };
  const draft = { topic: Celsius.name, json: JSON.stringify(value) };
  expect(await first.call("check", draft)).toEqual([]);
  await expect(first.call("send", { ...draft, key: "" })).rejects.toThrow("needs a key");
  for (const query of ["", "?key="])
    expect(await first.json(topics + query, value)).toMatchObject({ status: 400 });
  await page.roundTrip();
  expect(page.all({ text: reading("B", 2) })).toEqual([]);
  expect(await first.json(`${topics}?key=b`, value)).toMatchObject({ warnings: [] });
  const second = await first.restart();
  expect(await second.json(state)).toMatchObject({
    entries: [
      { key: "a", isStale: false },
      { key: "b", isStale: false },
    ],
  });
});
