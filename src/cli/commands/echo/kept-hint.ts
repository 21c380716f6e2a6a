/** Points to `--kept` when `plexo echo` is silent although its topics have kept values. */
import { PlexoError, type Plexus } from "plexo";
import { Network } from "plexo/network";

/** @returns Undefined if no running program keeps a value of `topics`. */
export async function keptHint(
  plexus: Plexus,
  topics: readonly string[],
): Promise<string | undefined> {
  try {
    const [first, ...others] = await keptTopicsAmong(plexus, topics);
    if (first === undefined) return undefined;
    const subject =
      others.length === 0 ? `${first} has` : `${first} and ${others.length} more have`;
    return `${subject} kept values; add --kept to print them`;
  } catch (error) {
    // The command has ended meanwhile, or a server has refused the subscription.
    if (error instanceof PlexoError) return undefined;
    throw error;
  }
}

async function keptTopicsAmong(plexus: Plexus, topics: readonly string[]): Promise<Set<string>> {
  const network = new Network(plexus);
  try {
    await network.discovered();
    const types = topics.flatMap((topic) => network.matching(topic));
    const withValues = types.filter(({ senders }) =>
      senders.some(({ kept }) => kept && kept.keyCount > 0),
    );
    return new Set(withValues.map(({ topic }) => topic));
  } finally {
    network.close();
  }
}
