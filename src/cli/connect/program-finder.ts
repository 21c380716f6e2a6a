/** Points to programs on other transports, if a command has no peer on the default one. */
import type { Ganglion } from "plexo";
import type { MeshGanglion } from "plexo/mesh";
import { report, type Shell } from "../shell.ts";
import { programsElsewhere, type Searcher, usesDefaultTransport } from "./program-search.ts";

const searchAfterMs = 1_000;

export class ProgramFinder {
  readonly #shell: Shell;
  #isDone: boolean;
  #searcher: Searcher | undefined;
  #timer: NodeJS.Timeout | undefined;
  #search: Promise<void> | undefined;

  constructor(shell: Shell, options: { readonly quiet?: boolean | undefined }) {
    this.#shell = shell;
    this.#isDone = options.quiet === true;
  }

  /** @param ganglia The transports that the command has opened for `urls`. */
  watch(ganglia: readonly Ganglion[], urls: readonly string[]): void {
    if (this.#isDone || !usesDefaultTransport(urls)) return;
    const searcher = { ganglia, urls, args: this.#shell.args };
    this.#searcher = searcher;
    this.#timer = setTimeout(() => {
      this.#search = this.#report(searcher);
    }, searchAfterMs);
  }

  /** Like `stop`, but a command that ends alone still gets its hint. Call it before the transports close. */
  async finish(): Promise<void> {
    clearTimeout(this.#timer);
    if (this.#searcher !== undefined && !this.#shell.interruption.aborted)
      await (this.#search ?? this.#report(this.#searcher));
    this.stop();
  }

  stop(): void {
    this.#isDone = true;
    clearTimeout(this.#timer);
  }

  async #report(searcher: Searcher): Promise<void> {
    // "as": the default transport is a mesh.
    const mesh = searcher.ganglia[0] as MeshGanglion;
    if (mesh.hasHadPeer) return;
    const hints = await programsElsewhere(searcher);
    if (!this.#isDone && !mesh.hasHadPeer) for (const hint of hints) report(this.#shell, hint);
  }
}
