/** `plexo repair`: copies a cut or damaged recording into a complete file. */
import { UsageError } from "plexo";
import { openRecording, repairRecording } from "plexo/record";
import { report, type Shell } from "../../shell.ts";
import type { RepairFlags } from "./command.ts";

export async function repair(path: string, flags: RepairFlags, shell: Shell): Promise<void> {
  const { interruption: signal } = shell;
  const original = await openRecording(path, { verify: true, signal });
  await original.close();
  const { isComplete, files } = original.info;
  if (isComplete && flags.output === undefined) {
    report(shell, `${path} is complete, and needs no repair`);
    return;
  }
  const part = files.find((file) => !file.isComplete) ?? files[0];
  if (part !== undefined && part.path !== path) {
    const message = `${path} has parts; repair each by its own name, such as ${part.path}`;
    throw new UsageError(message, { details: { path } });
  }
  const target = flags.output ?? `${path.replace(/\.mcap$/i, "")}.repaired.mcap`;
  const copy = await repairRecording(path, target, { overwrite: flags.force, signal });
  const count = copy.messageCount;
  const lost = copy.losses.find(({ reason }) => reason === "damaged")?.count.toLocaleString("en");
  const damage = lost === undefined ? "" : `; damage has destroyed at least ${lost} more`;
  const messages = `${count.toLocaleString("en")} ${count === 1 ? "message" : "messages"}`;
  report(shell, `wrote ${messages} to ${target}${damage}`);
}
