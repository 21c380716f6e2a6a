/** A program on a host of a site, given as text, that prints events. */
import process from "node:process";
import type { TestContext } from "vitest";
import { LineProgram } from "../../services/interop/line-program.ts";
import type { Site } from "../mesh/site.ts";

interface Line {
  readonly event: string;
  readonly value?: number;
  readonly message?: string;
}

/** The start of each program. The hosts share one clock. */
const common = `
  import { setTimeout as sleep } from "node:timers/promises";
  import { bytesCodec, Neuron, Plexus, Question } from "plexo";
  import { jsonCodec } from "plexo/json";
  const print = (event, value, message) => console.log(JSON.stringify({ event, value, message }));
  const Image = new Neuron("Image", "dev.rig", bytesCodec);
  const [Stop, Ping, Pong] = ["Stop", "Ping", "Pong"].map((name) => new Neuron(name, "dev.rig", jsonCodec()));
  const Status = new Question(Ping, Pong);`;

export class Program extends LineProgram<Line> {
  readonly #lines: Line[] = [];

  constructor(context: TestContext, site: Site, host: string, source: string) {
    const node = [process.execPath, "--input-type=module", "--eval", common + source];
    super(host, site.lan.host(host).command(["env", "-u", "PLEXO_KEY", ...node]), 90_000);
    context.onTestFinished(() => this[Symbol.asyncDispose]());
  }

  linesOf(event: string): Line[] {
    return this.#lines.filter((line) => line.event === event);
  }

  valuesOf(event: string): number[] {
    return this.linesOf(event).map(({ value }) => Number(value));
  }

  /** Resolves with the first `count` values of an event. */
  async first(count: number, event: string): Promise<number[]> {
    await this.until(`to print ${count} of ${event}`, () => this.linesOf(event).length >= count);
    return this.valuesOf(event).slice(0, count);
  }

  protected override take(line: Line): void {
    this.#lines.push(line);
  }

  protected override facts(): readonly string[] {
    return this.#lines.flatMap(({ message }) => message ?? []);
  }
}
