/** A program as it runs in a web page, with what browsers have and nothing else. */
import { Axon, Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { CustomGanglion } from "plexo/custom";
import { jsonCodec } from "plexo/json";

const Temperature = new Neuron("Temperature", new Namespace("dev.brewery"), jsonCodec<number>());

/** A `MessagePort` as browsers have it. */
interface Port {
  onmessage: ((event: { readonly data: Uint8Array }) => void) | null;
  postMessage(message: Uint8Array): void;
  close(): void;
}

/** Sends within the page. */
export async function sendInProcess(): Promise<readonly number[]> {
  const got: number[] = [];
  const page = new Plexus();
  page.react(Temperature, (celsius) => {
    got.push(celsius);
  });
  await page.transmit(Temperature, 11.4);
  await page.close();
  return got;
}

/** Sends from one end of a channel to the other, as between a page and its worker. */
export async function sendOverChannel(): Promise<number> {
  // The types of Node know no `onmessage`.
  const { port1, port2 } = new MessageChannel() as unknown as Record<"port1" | "port2", Port>;
  const page = new Plexus({ ganglia: [ganglionOf(port1)] });
  const worker = new Plexus({ ganglia: [ganglionOf(port2)] });
  const got = new Axon(Temperature, worker).once();
  await page.transmit(Temperature, 19.8);
  const celsius = await got;
  await Promise.all([page.close(), worker.close()]);
  return celsius;
}

function ganglionOf(port: Port): CustomGanglion {
  const ganglion = new CustomGanglion({
    send: (message) => port.postMessage(message),
    close: () => port.close(),
  });
  port.onmessage = ({ data }) => void ganglion.receive(data);
  return ganglion;
}

/** A send that fails, and that nobody awaits. */
export async function failUnheard(): Promise<void> {
  const page = new Plexus();
  page.react(Temperature, () => {
    throw new Error("the tank is empty");
  });
  await page.transmit(Temperature, 0);
  await page.close();
}

export async function openSocket(): Promise<void> {
  await openGanglion("pair://127.0.0.1:5580");
}
