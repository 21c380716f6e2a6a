/** `plexo types`: writes TypeScript for the types on the network. */
import { generateTypes } from "plexo/schemas";
import { LineOutput } from "./output.ts";
import { exitCodes, type Shell, tell } from "./shell.ts";
import { lookAtNetwork, tellNothing, type ViewOptions } from "./view.ts";

/**
 * Prints the file.
 * @param pattern Only topics that match.
 * @returns The exit code: a failure if no type matches, so that an empty file is not taken for
 *   success.
 * @throws as `lookAtNetwork`. @throws {TransportError} also if the output cannot be written.
 */
export async function types(pattern: string, options: ViewOptions, shell: Shell): Promise<number> {
  return await lookAtNetwork(options, shell, async (network, places) => {
    const found = network.matching(pattern);
    if (found.length === 0) {
      tellNothing(`no types of ${pattern} are used`, places, shell);
      return exitCodes.failed;
    }
    const output = new LineOutput(shell.stdout);
    const onUnreadable = (topic: string, reason: string): void =>
      tell(shell, `${topic} is not typed, because its schema cannot be read: ${reason}`);
    void output.write((await generateTypes(found, { onUnreadable })).trimEnd());
    await output.finish();
    return exitCodes.done;
  });
}
