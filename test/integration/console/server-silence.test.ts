/** The console's tree while a program is paused. */
import { expect, onTestFinished, test } from "vitest";
import { RunningCommand } from "../../support/cli/command.ts";
import { openNetwork } from "../../support/console/network.ts";
import { startConsole } from "../../support/console/running-console.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { needs } from "../../support/platform.ts";

const source = `
  import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
  import { jsonCodec } from "plexo/json";
  const plexus = new Plexus({ name: "plant" });
  plexus.on("incident", () => {});
  const neuron = (name) => new Neuron(name, new Namespace("dev.plant"), jsonCodec());
  plexus.infuse(await openGanglion(process.argv[1]));
  // Sent before the console starts, which so gets only its description.
  await plexus.transmit(neuron("Sent"), 1);
  plexus.react(neuron("Wanted"), () => {});
  const subscription = plexus.react(neuron("Dropped"), () => {});
  process.on("SIGUSR2", () => subscription.unsubscribe());
  await plexus.flush();
  console.log("sent");
`;

test("the types of a paused program stay in the tree, and come back", async () => {
  needs("POSIX signals");
  const { via } = await openNetwork();
  const { child, stdout } = new RunningCommand(["--input-type=module", "--eval", source, via], {});
  endWithUs(child);
  onTestFinished(() => void child.kill("SIGKILL"));
  await stdout.hasLines(1);
  const server = await startConsole(["--via", via]);
  const rows = async () => {
    const types = (await server.call("tree", { search: "" }))?.types ?? [];
    const summaries = await server.call("rows", { rows: types.map(({ topic }) => ({ topic })) });
    return types.map(({ name }, index) => `${name}: ${summaries[index]?.text}`);
  };
  const online = ["Sent: no message yet", "Wanted: nobody sends"];
  await expect.poll(rows).toEqual(["Dropped: nobody sends", ...online]);
  child.kill("SIGUSR2");
  await expect.poll(rows).toEqual(online);

  child.kill("SIGSTOP");
  await expect.poll(rows, { timeout: 30_000 }).toEqual(["Sent: offline", "Wanted: offline"]);
  // The tree lags behind the rows, until the server lists the network's types again.
  await expect
    .poll(async () => (await server.call("graph", {})).types)
    .toMatchObject([{ senders: [{ state: "silent" }] }, { name: "Wanted", receivers: [] }]);
  expect(await rows()).toEqual(["Sent: offline", "Wanted: offline"]);
  child.kill("SIGCONT");
  await expect.poll(rows).toEqual(online);
});
