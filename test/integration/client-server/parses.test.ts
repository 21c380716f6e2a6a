/** How often `plexo serve --log` parses one message. */
import { readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { Plexus } from "plexo";
import { PairGanglion } from "plexo/pair";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import { clientOf } from "../http/site.ts";
import { Celsius, reading, Target, Wire } from "./wire.ts";

test("each message of a burst is parsed once for the log, the console, event streams and pages", async () => {
  const file = makeFolder();
  writeFileSync(
    file("count.mjs"),
    `import { appendFileSync } from "node:fs";
    const { parse } = JSON;
    JSON.parse = (text, reviver) => {
      if (/^{"tank"/.test(text)) appendFileSync(${JSON.stringify(file("parsed"))}, text + "\\n");
      return parse(text, reviver);
    };`,
  );
  const bind = { host: "127.0.0.1", port: await freePort() };
  const program = new Plexus({ ganglia: [new PairGanglion({ bind })], lingerMs: 0 });
  onTestFinished(() => program.close());
  for (const type of [Celsius, Target]) program.react(type, () => {});
  const files = ["--log", file("log.mcap"), "--max-size", "1GB", "--store", file("store")];
  const { origin, socketUrl, token, json } = await startServe(
    [`pair://${bind.host}:${bind.port}`, ...files],
    { env: { NODE_OPTIONS: `--import=${pathToFileURL(file("count.mjs")).href}` } },
  );
  for (const { name } of [Celsius, Target])
    await expect.poll(async () => JSON.stringify(await json("/topics"))).toContain(name);
  const headers = { authorization: `Bearer ${token}` };
  const stream = await clientOf(origin).events("dev.brewery.%3E", { headers });
  const page = await Wire.connect(socketUrl, { token });
  await page.state(page.declare(Celsius));
  await page.command({ op: "subscribe", type: page.declare(Target) });
  const device = await Wire.connect(socketUrl, { token });
  const [kept, plain] = [device.declare(Celsius), device.declare(Target)];
  const publish = (type: number, value: unknown) =>
    device.send({ op: "publish", type, seq: ++device.seq }, value);
  const ways: Record<string, (value: { tank: string; value: number }) => unknown> = {
    "a client's value": (value) => publish(kept, value),
    "a client's message": (value) => publish(plain, value),
    "a program's value": (value) => program.transmit(Celsius, value),
    "a program's message": (value) => program.transmit(Target, value),
  };

  for (const [tank, send] of Object.entries(ways)) {
    const countOf = (value: number) =>
      readFileSync(file("parsed"), "utf8").split(reading(tank, value)).length - 1;
    let value = 0;
    const sendAndCount = async () => {
      const burst = Array.from({ length: 20 }, () => ++value);
      await Promise.all(burst.map((each) => send({ tank, value: each })));
      await page.line({ text: reading(tank, value) });
      await expect.poll(() => JSON.stringify(stream)).toContain(reading(tank, value));
      return Math.max(...burst.map(countOf));
    };
    // A part lags behind, and parses again, while it waits for the description of a new sender.
    await sendAndCount();
    await expect.poll(sendAndCount, { message: tank }).toBe(1);
  }
});
