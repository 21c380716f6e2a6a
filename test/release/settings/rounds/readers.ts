/** A Node process and a Python process, which read the settings in every way. */
import { join } from "node:path";
import process from "node:process";
import { Program } from "../../../services/ways/settings/program.ts";
import { programs } from "../../../services/ways/settings/replica.ts";
import { pythonClientEnv } from "../../../support/set-up/python-client.ts";
import type { Shown } from "./expectation.ts";

/** What one reader shows. */
export interface View {
  readonly name: string;
  /** A handler shows the last value that it has got. It is not told of deletions. */
  readonly isHandler: boolean;
  readonly shown: Readonly<Record<string, Shown>>;
}

export interface ReaderUrls {
  readonly nats: string;
  readonly replicas: readonly string[];
}

export class Readers {
  readonly #node: Program;
  readonly #python: Program;

  constructor(python: string) {
    this.#node = new Program(process.execPath, [join(programs, "readers.js")]);
    this.#python = new Program(python, [join(programs, "readers.py")], pythonClientEnv);
  }

  get log(): string {
    return this.#node.log + this.#python.log;
  }

  /**
   * Resolves when all readers are ready.
   * @param age The adjective in their names.
   * @param isShared Whether a state and a handler share their plexus or client.
   */
  async follow(age: "running" | "new", urls: ReaderUrls, isShared: boolean): Promise<void> {
    await Promise.all([
      this.#node.call("follow", `a ${age} plexus`, urls.nats, isShared),
      ...urls.replicas.flatMap((url, index) => [
        this.#node.call("follow", `a ${age} client of replica ${index + 1}`, url, isShared),
        this.#python.call(
          "follow",
          `a ${age} Python client of replica ${index + 1}`,
          url,
          isShared,
        ),
      ]),
    ]);
  }

  async read(): Promise<View[]> {
    const views = await Promise.all([
      this.#node.call<View[]>("read"),
      this.#python.call<View[]>("read"),
    ]);
    return views.flat();
  }

  async stop(): Promise<void> {
    await Promise.all([this.#node.stop("SIGKILL"), this.#python.stop("SIGKILL")]);
  }
}
