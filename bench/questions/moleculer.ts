/** Moleculer with its TCP transporter, which needs no server. Its nodes know each other's addresses. */

import { ServiceBroker } from "moleculer";
import { freePort } from "../../test/support/free-port.ts";
import type { Level, QuestionRival, Stock } from "./rival.ts";

const options = { logger: false, registry: { preferLocal: false } } as const;

export const moleculer: QuestionRival = {
  async answer() {
    const port = await freePort();
    const broker = brokerOf("answerer", [`tcp://127.0.0.1:${port}/answerer`]);
    broker.createService({
      name: "storehouse",
      actions: {
        count: ({ params }: { readonly params: Stock }): Level => ({ bottles: params.tank }),
      },
    });
    await broker.start();
    return { port, close: () => broker.stop() };
  },
  async connect(port) {
    const own = await freePort();
    const urls = [`tcp://127.0.0.1:${own}/asker`, `tcp://127.0.0.1:${port}/answerer`];
    const broker = brokerOf("asker", urls);
    await broker.start();
    await broker.waitForServices("storehouse", 30_000);
    return {
      ask: (stock) => broker.call<Level, Stock>("storehouse.count", stock),
      close: () => broker.stop(),
    };
  },
};

function brokerOf(nodeID: string, urls: readonly string[]): ServiceBroker {
  const transporter = { type: "TCP", options: { udpDiscovery: false, urls: [...urls] } };
  return new ServiceBroker({ ...options, nodeID, transporter });
}
