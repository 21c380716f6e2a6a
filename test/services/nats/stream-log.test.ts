/** `plexo serve` and `plexo record` as a service of a stream. */
import { resolve } from "node:path";
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron } from "../../../src/index.ts";
import { RunningCommand } from "../../support/cli/command.ts";
import { openNetwork } from "../../support/console/network.ts";
import { makeFolder } from "../../support/console/running-serve.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { numbersBelow, plexusOn } from "../../support/history.ts";
import { readLog } from "../../support/logged-events.ts";
import { namespace } from "../../support/neurons.ts";
import { manage } from "./brewery.ts";
import { startServer } from "./server.ts";

const Level = new Neuron("Level", namespace, jsonCodec(), { keep: "tank" });
const count = 5_000;
const patiently = { timeout: 180_000, interval: 100 };

test.for(["serve", "record"])(
  "a killed %s logs each message once, even if its acks were lost",
  { timeout: 300_000 },
  async (name) => {
    const { address } = await startServer({ jetstream: true });
    const [url, path] = [`nats://${address}?stream=BREWERY`, makeFolder()("log.mcap")];
    const service = `${url}&service=log`;
    const args =
      name === "serve"
        ? [service, (await openNetwork()).via, "--port", "0", "--log", path]
        : [">", "--via", service, "-o", path];
    const start = () => {
      const limits = ["--max-size", "1GB", "--flush-every", "1m"];
      const command = new RunningCommand(
        [resolve("dist/cli/main.js"), name, ...args, ...limits],
        {},
      );
      endWithUs(command.child);
      const kill = () => (command.child.kill("SIGKILL"), command.exitCode);
      onTestFinished(kill);
      return kill;
    };
    const client = await connect({ servers: address });
    onTestFinished(() => client.close());
    const { consumers } = await manage(address);
    const info = async () =>
      (await consumers.list("BREWERY").next()).find((each) => each.name.startsWith("log"));
    const isDone = { num_pending: 0, num_ack_pending: 0, delivered: { stream_seq: count } };
    const sensor = await plexusOn(url);
    await sensor.ready(Level);
    let kill = start();
    await expect.poll(info, patiently).toBeDefined();
    await kill();

    // Every other message is from a non-plexo client, and has no id.
    for (let n = 0; n < count; n += 2) {
      await sensor.transmit(Level, { tank: "a", n });
      if (n === 0) await sensor.flush();
      client.publish(Level.name, JSON.stringify({ tank: "b", n: n + 1 }));
    }
    await Promise.all([sensor.flush(), client.flush()]);
    kill = start();
    await expect.poll(async () => (await info()).num_pending, patiently).toBeLessThan(count - 600);
    await kill();
    kill = start();
    await expect.poll(info, patiently).toMatchObject({ num_pending: 0 });
    // Otherwise the redeliveries would take 30 s. Any earlier, they would crowd out the backlog.
    const hurry = async () => consumers.update("BREWERY", (await info()).name, { ack_wait: 2e9 });
    await expect
      .poll(hurry, { ...patiently, interval: 500 })
      .toMatchObject({ num_pending: 0, num_ack_pending: 0 });
    await kill();
    const whole = { numbers: numbersBelow(count), losses: [] };
    expect(await readLog(path, Level.name)).toMatchObject(whole);

    const { config } = await info();
    await consumers.delete("BREWERY", config.durable_name);
    const earlier = { deliver_policy: "by_start_sequence", opt_start_seq: count - 400 };
    await consumers.add("BREWERY", { ...config, ...earlier });
    kill = start();
    await expect.poll(info, patiently).toMatchObject(isDone);
    await kill();
    expect(await readLog(path, Level.name)).toMatchObject(whole);
  },
);
