/** Prints one line if the process exits with unsent messages. All transports share one listener. */

interface Sender {
  unsentTopics(): readonly string[];
}

const namedTopicsMax = 5;
/** Weak, so that a transport that nobody has closed can still be collected. */
const senders = new Set<WeakRef<Sender>>();
let collected: FinalizationRegistry<WeakRef<Sender>> | undefined;
let isEnabled = true;

/** For a program that reports its losses itself. */
export function disableExitWarning(): void {
  isEnabled = false;
}

/** False in a browser, also if a bundler imitates `process`. */
export function warnsAtExit(): boolean {
  return isEnabled && globalThis.process?.getBuiltinModule !== undefined;
}

/** Call it only if `warnsAtExit`. @returns A function that ends the watch. */
export function watchAtExit(sender: Sender): () => void {
  const reference = new WeakRef(sender);
  if (senders.size === 0) process.on("exit", warn);
  senders.add(reference);
  collected ??= new FinalizationRegistry(forget);
  collected.register(sender, reference);
  return () => forget(reference);
}

function forget(reference: WeakRef<Sender>): void {
  if (senders.delete(reference) && senders.size === 0) process.off("exit", warn);
}

function warn(): void {
  try {
    const topics = [...new Set([...senders].flatMap((each) => each.deref()?.unsentTopics() ?? []))];
    if (topics.length === 0) return;
    const named = topics.slice(0, namedTopicsMax).join(", ");
    const more =
      topics.length > namedTopicsMax ? ` and ${topics.length - namedTopicsMax} more` : "";
    const line = `plexo: the process exited with unsent messages of ${named}${more}; await close() before it exits\n`;
    // A process warning or a stream would need another event-loop tick.
    process.getBuiltinModule("node:fs").writeSync(2, line);
  } catch {
    // Standard error may be closed, and an exception would change the exit code.
  }
}
