/** The transports that `plexo serve` bridges: what each carries, and whether it works. */
import type { OpenOptions, Plexus } from "plexo";
import { makeGanglion } from "../../../ganglion/open.ts";
import { transportNameOf } from "../../connect/listen.ts";
import { report, type Shell } from "../../shell.ts";
import { answerClients } from "../bridge/answer.ts";
import { loadRoutesFor } from "../bridge/devices.ts";
import { exposureWarning, openUrlsBesideKey, placeOf } from "../bridge/exposure.ts";
import type { ServeFlags } from "./flags.ts";
import type { Part } from "./health.ts";

export interface Transport extends Part {
  /** Stays pending while it waits for its server. */
  readonly opened: Promise<unknown>;
}

const deviceTopics = "plexo.devices.>";

/**
 * Adds the transports to `plexus`, and waits for none of them.
 * @throws {UsageError} (rejects) if a URL, a pattern or the module of routes is wrong.
 */
export async function joinTransports(
  plexus: Plexus,
  urls: readonly string[],
  flags: ServeFlags,
  shell: Shell,
): Promise<readonly Transport[]> {
  const routesFor = await loadRoutesFor(urls, flags.routes);
  const open = openUrlsBesideKey(urls, shell.env);
  const limited = open.length === 0 && flags.topic !== undefined ? urls : open;
  const relevant = [deviceTopics, ...(flags.topic ?? [])];
  const exposure = limited.length === 0 ? exposureWarning(urls, shell.env) : undefined;
  if (exposure !== undefined) report(shell, exposure);
  for (const url of flags.quiet ? [] : limited)
    report(shell, `${placeOf(url)} carries only ${relevant.join(", ")}; --topic adds others`);
  for (const topic of [">", ...(flags.topic ?? [])]) await plexus.adapt(topic);
  const transports: Transport[] = [];
  for (const url of urls) {
    // "as": only brokers get the option `waitForServer`.
    const options = {
      ...(limited.includes(url) && { relevant }),
      ...(/^\s*(?:nats|mqtts?):/i.test(url) && { waitForServer: true }),
      ...routesFor(url),
      ignored: flags.ignore,
    } as OpenOptions;
    const ganglion = await makeGanglion(url, options);
    plexus.infuse(ganglion);
    transports.push(watch(plexus, ganglion, url));
  }
  await answerClients(plexus, flags.answer ?? []);
  return transports;
}

function watch(
  plexus: Plexus,
  ganglion: Awaited<ReturnType<typeof makeGanglion>>,
  url: string,
): Transport {
  const opened = Promise.resolve(ganglion.opened);
  let isOpen = false;
  // The caller reports the failure.
  opened.then(
    () => (isOpen = true),
    () => {},
  );
  const attached = plexus.internals.host.ganglia().find((each) => each.ganglion === ganglion);
  if (attached !== undefined) {
    attached.isAwaitedOffline = false;
    attached.isOfPureBridge = true;
  }
  return {
    get name() {
      return transportNameOf(ganglion, url);
    },
    opened,
    problem() {
      if (!isOpen) return "waiting for the first connection";
      return attached?.control?.isDisconnected ? "disconnected; reconnecting" : undefined;
    },
  };
}
