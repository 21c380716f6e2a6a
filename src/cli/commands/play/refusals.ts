/** Applies the check of `plexo send` to the messages of a live replay. */
import type { Plexus } from "plexo";
import type { MonitorEvent } from "plexo/monitor";
import { Network } from "plexo/network";
import type { Shell } from "../../shell.ts";
import { isCheckable, RefusalReporter } from "../send/refusal-reporter.ts";
import { SubscriberDiscovery } from "../send/subscriber-discovery.ts";

export interface Refusals {
  /** Call it after each event that was played. */
  played(event: MonitorEvent): Promise<void> | undefined;
  end(): Promise<void>;
}

/** Resolves when the subscribers are known. @throws {Interruption} */
export async function watchRefusals(
  plexus: Plexus,
  topics: readonly string[],
  shell: Shell,
  quiet: boolean,
): Promise<Refusals> {
  const network = new Network(plexus, { skipsCounters: true });
  const reporters = new Map<string, RefusalReporter>();
  const checked = topics.filter(isCheckable);
  await Promise.all(
    checked.map(async (topic) => {
      const subscribers = new SubscriberDiscovery(plexus, topic, shell.interruption);
      reporters.set(topic, new RefusalReporter(subscribers, shell, { quiet }));
      await subscribers.discover(undefined, network);
      await subscribers.finishDiscovery();
    }),
  );
  const check = (topic: string, place: string, payload: Uint8Array): Promise<void> | undefined =>
    reporters.get(topic)?.check({ place: `${place} of ${topic}`, payload }, true);
  /** The last restored value of each topic. It is sent later than its event, so it is checked last. */
  const restored = new Map<string, Uint8Array>();
  return {
    played(event) {
      if (event.kind !== "message" || event.role === "request") return undefined;
      // The check outlasts the event's bytes.
      const payload = new Uint8Array(event.payload);
      if (event.role !== "snapshot") return check(event.topic, "a message", payload);
      restored.set(event.topic, payload);
      return undefined;
    },
    async end() {
      if (!shell.interruption.aborted)
        await Promise.all(
          [...restored].map(async ([topic, payload]) => check(topic, "a kept value", payload)),
        );
      for (const reporter of reporters.values()) await reporter.end();
    },
  };
}
