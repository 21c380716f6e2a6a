/** `plexo bridge --answer`: replies to the requests of plain MQTT 5 and NATS clients. */

import { type Plexus, UsageError } from "plexo";
import { serveAsProxy } from "../../../plexus/requests/proxy-endpoint.ts";
import { copyingNeuron } from "../../../server/catalog/raw-question.ts";
import { isCompleteTopic } from "../../payload/topic-kinds.ts";

/**
 * Call it when the bridge has all its transports.
 * @throws {UsageError} if a topic is incomplete, or no request of it can arrive.
 */
export function answerClients(bridge: Plexus, topics: readonly string[]): void {
  const { host, requests } = bridge.internals;
  for (const topic of new Set(topics)) {
    if (!isCompleteTopic(topic))
      throw new UsageError(
        `--answer needs a whole topic like dev.brewery.Stock.json, not ${topic}`,
      );
    const isServed = host
      .ganglia()
      .some((each) => each.requests?.repliesToMessages && each.ganglion.capable(topic));
    if (!isServed) {
      throw new UsageError(
        `--answer ${topic} needs an MQTT broker, or a NATS server without a stream, that carries ` +
          "this topic; check the URLs, --topic and --ignore",
      );
    }
    serveAsProxy(requests.obtain(), topic, copyingNeuron);
  }
}
