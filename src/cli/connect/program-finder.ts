/** Points to programs on loopback or in a mesh while a command has had no peer on the default transport. */
import type { Ganglion } from "plexo";
import { report, type Shell } from "../shell.ts";
import type { Invocation } from "./command-line.ts";
import { defaultTransportOf, hintsBeside, meshHints } from "./program-search.ts";

const firstProbeMs = 1_000;
/** The mesh may start after the command. */
const laterProbeMs = 5_000;

export class ProgramFinder {
  readonly #shell: Shell;
  readonly #invocation: Invocation;
  #ganglia: readonly Ganglion[] = [];
  #isDone: boolean;
  #timer: NodeJS.Timeout | undefined;
  #firstProbe: Promise<void> | undefined;

  /** With `hasUrlArguments`, the hint omits `--via`. */
  constructor(
    shell: Shell,
    options: { readonly quiet?: boolean | undefined; readonly hasUrlArguments?: boolean },
  ) {
    this.#shell = shell;
    this.#isDone = options.quiet === true;
    this.#invocation = { args: shell.args, hasUrlArguments: options.hasUrlArguments };
  }

  /** @param ganglia All transports of the command. */
  watch(ganglia: readonly Ganglion[]): void {
    const multicast = defaultTransportOf(ganglia);
    if (multicast === undefined || multicast.peers.length > 0) return;
    this.#ganglia = ganglia;
    const unwatch = multicast.watch(() => {
      if (multicast.peers.length === 0) return;
      unwatch();
      this.stop();
    });
    this.#probeAfter(firstProbeMs);
  }

  /** Like `stop`, but a command that ends alone still gets its hint. Call it before the transports close. */
  async finish(): Promise<void> {
    clearTimeout(this.#timer);
    const isAlone = !this.#isDone && this.#ganglia.length === 1;
    if (isAlone && !this.#shell.interruption.aborted) await (this.#firstProbe ?? this.#probe());
    this.stop();
  }

  stop(): void {
    this.#isDone = true;
    clearTimeout(this.#timer);
  }

  #probeAfter(delayMs: number): void {
    if (this.#isDone) return;
    this.#timer = setTimeout(() => {
      const probe = this.#probe().then(() => this.#probeAfter(laterProbeMs));
      this.#firstProbe ??= probe;
    }, delayMs);
  }

  async #probe(): Promise<void> {
    const multicast = defaultTransportOf(this.#ganglia);
    if (multicast === undefined) return;
    // The search on loopback opens a whole transport, which is too costly to repeat.
    const hints = await (this.#firstProbe === undefined
      ? hintsBeside(multicast, this.#invocation)
      : meshHints(this.#invocation, multicast.interface?.address));
    if (hints.length === 0 || this.#isDone) return;
    for (const hint of hints) report(this.#shell, hint);
    this.stop();
  }
}
