/** Stage: the programs that are running. */
import type { Tally } from "../types.ts";
import type { Meeting } from "./meeting.ts";
import { Program, ProgramFailure } from "./program.ts";
import type { Report } from "./protocol.ts";

/** A program to start. Beside `args` it gets the URL of its transport, if that is not the usual one. */
export interface Role {
  readonly name: string;
  readonly file: URL;
  readonly args?: readonly string[];
  /** True for the program that may write to the terminal. */
  readonly shows?: boolean;
}

export interface StageOptions {
  /** Has a URL for the transport of each role. */
  readonly meeting: Meeting;
  /**
   * A folder for temporary files. The programs remove it if this process dies, otherwise its owner
   * does.
   */
  readonly folder: string;
  /** Called when the standard output of a program is closed. */
  readonly unread: () => void;
}

export class Stage {
  readonly #options: StageOptions;
  // Rejects when the first program fails.
  readonly #failure: Promise<never>;
  readonly #running = new Set<Program>();
  #isCleared = false;
  #fail: (cause: unknown) => void = () => {};

  constructor(options: StageOptions) {
    this.#options = options;
    this.#failure = new Promise((_resolve, reject) => {
      this.#fail = reject;
    });
    this.#failure.catch(() => {});
  }

  /**
   * Starts a program, and tells it how many others receive each topic. The others are told nothing.
   * @throws {ProgramFailure} if the stage was cleared, since nothing would end the program then.
   */
  enter({ name, file, args = [], shows = false }: Role): Program {
    if (this.#isCleared) throw new ProgramFailure(`${name} was not started: the play is over`);
    const { meeting, folder, unread } = this.#options;
    const url = meeting.urlOf(name);
    const common = [...(url === undefined ? [] : ["--via", url]), "--folder", folder];
    const program = new Program({ name, file, args: [...common, ...args], shows });
    program.hear(({ kind }) => {
      if (kind === "unread") unread();
    });
    program.report
      .catch((cause: unknown) => this.#fail(cause))
      .finally(() => this.#running.delete(program));
    program.tell({ kind: "audience", receivers: this.#countReceivers() });
    this.#running.add(program);
    return program;
  }

  /** Tells a program to end, and waits until its process has ended. */
  async leave(program: Program, tallies: readonly Tally[] = []): Promise<Report> {
    program.tell({ kind: "end", tallies });
    return await program.report;
  }

  /** Kills a program on purpose, and waits until its process has ended. */
  async crash(program: Program): Promise<void> {
    program.crash();
    await program.report;
  }

  /** Resolves as `work` does. @throws {ProgramFailure} (rejects) as soon as a program fails. */
  async unlessFailing<T>(work: Promise<T>): Promise<T> {
    return await Promise.race([work, this.#failure]);
  }

  /**
   * Like `unlessFailing`.
   * @throws {ProgramFailure} (rejects) also after `limitMs`, and says that `what` was too slow.
   */
  async within<T>(limitMs: number, what: string, work: Promise<T>): Promise<T> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_resolve, reject) => {
      timer = setTimeout(() => reject(this.#lateness(limitMs, what)), limitMs);
    });
    try {
      return await this.unlessFailing(Promise.race([work, late]));
    } finally {
      clearTimeout(timer);
    }
  }

  /** Kills all programs that still run; no further ones can be started. */
  clear(): void {
    this.#isCleared = true;
    for (const program of this.#running) program.kill();
  }

  /** Returns how many running programs receive each topic. */
  #countReceivers(): Record<string, number> {
    const receivers: Record<string, number> = {};
    for (const topic of [...this.#running].flatMap(({ topics }) => topics)) {
      receivers[topic] = (receivers[topic] ?? 0) + 1;
    }
    return receivers;
  }

  #lateness(limitMs: number, what: string): ProgramFailure {
    const names = [...this.#running].map(({ name }) => name).join(", ");
    return new ProgramFailure(`${what} took more than ${limitMs} ms; running: ${names}`);
  }
}
