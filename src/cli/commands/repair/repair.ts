/** `plexo repair`: copies a cut or damaged recording into a complete file. */
import { StoreError, UsageError } from "plexo";
import { openRecording, repairRecording } from "plexo/record";
import { report, type Shell } from "../../shell.ts";
import type { RepairFlags } from "./command.ts";

export async function repair(path: string, flags: RepairFlags, shell: Shell): Promise<void> {
  const { interruption: signal } = shell;
  const original = await openRecording(path, { verify: true, signal });
  await original.close();
  const { isComplete, files, warnings } = original.info;
  if (isComplete && flags.output === undefined) {
    report(shell, `${path} is complete, and needs no repair`);
    return;
  }
  const broken = files.find((file) => !file.isComplete);
  if (!isComplete && broken === undefined) {
    throw new StoreError(`cannot repair ${path}: ${warnings.join("; ")}`, { details: { path } });
  }
  const part = broken ?? files[0];
  if (part !== undefined && part.path !== path) {
    const message = `${path} has parts; repair each in place: plexo repair ${part.path} -o ${part.path} --force`;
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
