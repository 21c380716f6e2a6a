/** `plexo types`: writes TypeScript for the types on the network. */
import { generateTypes } from "plexo/schemas";
import { reportNothingFound, type ViewOptions, withNetworkView } from "../connect/network-view.ts";
import { LineOutput } from "../output/line-output.ts";
import { exitCodes, report, type Shell } from "../shell.ts";

/**
 * Prints the file.
 * @param pattern Only topics that match.
 * @returns The exit code: a failure if no type matches, so that an empty file is not taken for
 *   success.
 * @throws as `withNetworkView`. @throws {TransportError} also if the output cannot be written.
 */
export async function types(pattern: string, options: ViewOptions, shell: Shell): Promise<number> {
  return await withNetworkView(options, shell, async (network, places) => {
    const found = network.matching(pattern);
    if (found.length === 0) {
      reportNothingFound(`no types of ${pattern} are used`, places, shell);
      return exitCodes.failed;
    }
    const output = new LineOutput(shell.stdout);
    const onUnreadable = (topic: string, reason: string): void =>
      report(shell, `${topic} is not typed, because its schema cannot be read: ${reason}`);
    void output.write((await generateTypes(found, { onUnreadable })).trimEnd());
    await output.finish();
    return exitCodes.done;
  });
}
