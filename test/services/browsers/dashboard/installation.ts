/** Starts the dashboard's nats-server, two replicas, devices and pages. All end with the test. */
import { fileURLToPath } from "node:url";
import { type Client, connect } from "plexo/client";
import { onTestFinished } from "vitest";
import { RunningCommand } from "../../../support/cli/command.ts";
import { endWithUs } from "../../../support/end-with-us.ts";
import { NatsServer } from "../../../support/nats-server.ts";
import { Relay } from "../../../support/relay.ts";
import { setUpNatsServer } from "../../../support/set-up/nats-server.ts";
import { servePage, type TestBrowser } from "../harness.ts";
import { customers, SetTarget, Temperature, tanksOf } from "./types.js";

const body = `<style>
  body { font: 16px sans-serif }
  main { display: grid; grid-template-columns: repeat(10, 1fr); gap: 6px }
  button { height: 48px; border: 0; background: #d7f0dc }
  button::before { content: attr(id); display: block; font-weight: bold }
  .stale { background: #f6dcc0 }
</style>
<p><b id="status"></b> <span id="outcome"></span> <mark id="alarm"></mark></p><main></main>`;

async function startReplica(name: string, nats: NatsServer, origin: string) {
  const program = fileURLToPath(new URL("replica.js", import.meta.url));
  const command = new RunningCommand([program, name, nats.address, origin], {});
  endWithUs(command.child);
  const kill = async () => {
    command.child.kill("SIGKILL");
    await command.exitCode;
  };
  onTestFinished(kill);
  await Promise.race([command.stdout.hasLines(1), command.exitCode]);
  const [port] = command.stdout.lines;
  if (port === undefined) throw new Error(`${name} has ended: ${String(command.stderr)}`);
  return { kill, address: { host: "127.0.0.1", port: Number(port) } };
}

type Replica = Awaited<ReturnType<typeof startReplica>>;

/** A load balancer's way to a replica. It records all that the replica sends. */
class Route {
  readonly customer: string;
  readonly relay: Relay;
  readonly url: string;
  readonly #connections: Buffer[][] = [];

  constructor(customer: string, relay: Relay, replica: Replica) {
    this.customer = customer;
    this.relay = relay;
    this.url = `ws://127.0.0.1:${relay.address.port}/`;
    relay.target = replica.address;
    relay.connected = (socket) => {
      const chunks: Buffer[] = [];
      this.#connections.push(chunks);
      socket.on("data", (chunk: Buffer) => chunks.push(chunk));
    };
    onTestFinished(() => relay.close());
  }

  /** A server's frames are not masked, so their text is readable. */
  get received(): string {
    return Buffer.concat(this.#connections.flat()).toString("latin1");
  }
}

class Device {
  readonly tank: string;
  readonly client: Client;
  /** The keys of the commands that it has run. */
  readonly commands: string[] = [];
  readonly incidents: string[] = [];

  constructor(tank: string, url: string) {
    this.tank = tank;
    this.client = connect(url, { token: tank, retryMaxMs: 500 });
    this.client.on("incident", ({ message }) => this.incidents.push(message));
    onTestFinished(() => this.client.close({ lingerMs: 0 }).catch(() => {}));
  }

  /** Its responder names no keys, so only the server's permissions limit it. */
  async start(): Promise<void> {
    await this.report(10);
    await this.client.answer(SetTarget, async ({ tank, celsius }) => {
      this.commands.push(tank);
      await this.report(celsius);
      return { by: this.tank };
    }).ready;
  }

  report(celsius: number, note?: string): Promise<void> {
    return this.client.transmit(Temperature, { tank: this.tank, celsius, note });
  }
}

/** Tanks with even numbers connect to the replica `east`, and the others to `west`. */
export async function startInstallation(browser: TestBrowser) {
  const nats = await NatsServer.start((await setUpNatsServer()).file);
  onTestFinished(() => nats[Symbol.asyncDispose]());
  const { origin } = await servePage(
    `import * as page from "./test/services/browsers/dashboard/page.ts"; Object.assign(globalThis, page);`,
    body,
  );
  const [east, west] = await Promise.all(
    ["east", "west"].map((name) => startReplica(name, nats, origin)),
  );
  const routes: Route[] = [];
  const openRoute = async (customer: string, replica: Replica) => {
    const route = new Route(customer, await Relay.open(), replica);
    routes.push(route);
    return route;
  };
  const devices: Record<string, Device> = {};
  for (const customer of customers) {
    const both = [await openRoute(customer, east), await openRoute(customer, west)];
    for (const [index, tank] of tanksOf(customer).entries())
      devices[tank] = new Device(tank, both[index % 2].url);
  }
  await Promise.all(Object.values(devices).map((device) => device.start()));
  const openPage = async (customer: string, replica: Replica) => {
    const route = await openRoute(customer, replica);
    const tab = await browser.open(`${origin}/?token=${customer}&server=${route.url}`, {
      expectedErrors: /^WebSocket connection to .* failed/,
    });
    await tab.evaluate("subscribed");
    return { tab, route };
  };
  return { east, west, routes, devices, openPage };
}
