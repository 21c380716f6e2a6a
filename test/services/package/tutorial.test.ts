// @module-tag long
/**
 * Follows docs/tutorial.md as a reader does, in an empty folder with the packed plexo. The files, the
 * commands and the expected output all come from the page.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import process from "node:process";
import { stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { tsc } from "../../../scripts/compiler.js";
import { endWithUs } from "../../support/end-with-us.ts";
import { freePort } from "../../support/free-port.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { type Host, Lan } from "../interop/epgm/lan.ts";
import { setUpNamespaces } from "../interop/epgm/namespaces.ts";
import { EmptyProject } from "./empty-project.ts";

const patiently = { timeout: 90_000 };
const plexoMain = "node_modules/plexo/dist/cli/main.js";

/** A code block, and the prose since the previous one. The last step has only prose. */
interface Step {
  readonly prose: string;
  readonly language: string;
  readonly code: string;
}

function stepsOf(text: string): readonly Step[] {
  return [...text.matchAll(/(.*?)(?:```(\w+)\n(.*?)```|$)/gs)].map(
    ([, prose = "", language = "", code = ""]) => ({ prose: prose.trim(), language, code }),
  );
}

/** The files that the last paragraph before a block names. */
function filesNamedBy({ prose }: Step): readonly string[] {
  return filesIn(prose.split("\n\n").at(-1) ?? "");
}

function filesIn(prose: string): readonly string[] {
  return prose.match(/(?<=`)\w+\.(?:json|[jt]s)(?=`)/g) ?? [];
}

/** Removes what differs between runs: layout, readings, counters, and the order of discovery. */
function comparable(output: string): string {
  return stripVTControlCharacters(output)
    .replaceAll(/ +(?:[\d.]+|-) +\d+$/gm, " RATE SENT")
    .replaceAll(/\b1[12]\.\d °C/g, "READING")
    .replaceAll(/\s+/g, " ")
    .replaceAll("office, sensor", "sensor, office")
    .trim();
}

/** `ls` and `why` print JSON into a pipe, and the page shows what they print on a terminal. */
const asOnTerminal = ["--import", "data:text/javascript,process.stdout.isTTY=true"];

/** Where a block of commands runs. Without a host, it runs on this machine. */
interface Terminal {
  readonly host?: Host;
  readonly variables: Record<string, string>;
}

class Program {
  readonly exitCode: Promise<unknown>;
  readonly #child: ChildProcess;
  /** Standard output and standard error. */
  output = "";

  constructor(args: readonly string[], folder: string, { host, variables }: Terminal) {
    const command = [process.execPath, ...args] as const;
    const [file, ...rest] = host?.command(command) ?? command;
    const env = { ...process.env, PLEXO_VIA: undefined, PLEXO_KEY: undefined, ...variables };
    const child = spawn(file, rest, { cwd: folder, env });
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        this.output += text;
      });
    }
    this.#child = child;
    this.exitCode = once(child, "close").then(([code]: unknown[]) => code);
    endWithUs(child);
    onTestFinished(() => this.stop("SIGKILL"));
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    this.#child.kill(signal);
    await this.exitCode;
  }
}

class Reader {
  readonly #project: EmptyProject;
  readonly #hosts: readonly Host[];
  readonly #variables: Readonly<Record<string, string>>;
  /** The latest run of each of the reader's programs, unless the page has stopped it. */
  readonly #programs = new Map<string, Program>();
  /** Returns the output of the latest command. */
  #latestOutput: () => string | Promise<string> = () => "";
  checkedOutputs = 0;

  /**
   * @param hosts The first and the second machine. Without them, programs run on this one.
   * @param variables The variables with which each terminal starts.
   */
  constructor(project: EmptyProject, hosts: readonly Host[], variables = {}) {
    this.#project = project;
    this.#hosts = hosts;
    this.#variables = variables;
  }

  async follow(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      for (const [sentence] of step.prose.matchAll(/Stop .* with Ctrl-C/g)) {
        for (const file of filesIn(sentence)) await this.#stop(file);
      }
      if (["sh", "bash"].includes(step.language)) {
        const host = this.#hosts[step.prose.includes("On the second machine") ? 1 : 0];
        const terminal = { host, variables: { ...this.#variables } };
        for (const line of step.code.trim().split("\n")) await this.#run(line, terminal);
      } else if (step.language === "text") await this.#expectOutput(step);
      else if (step.language !== "") await this.#write(step);
    }
    // A program that the page does not stop must exit by itself.
    for (const program of this.#programs.values()) await expectSuccess(program);
  }

  /** Writes the files of these steps, installs their packages and compiles, but starts nothing. */
  async prepare(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      if (["ts", "json"].includes(step.language)) await this.#write(step);
      for (const line of step.code.match(/^npm .*/gm) ?? [])
        await this.#run(line, { variables: {} });
    }
    await this.#run("npx tsc", { variables: {} });
  }

  async #write(step: Step): Promise<void> {
    const [file] = filesNamedBy(step);
    if (file === undefined) throw new Error(`the page names no file for:\n${step.code}`);
    await this.#project.write(file, step.code);
  }

  async #run(line: string, terminal: Terminal): Promise<void> {
    const [command, name = "", ...args] = line.split(" ").map((word) => word.replaceAll('"', ""));
    const start = (...words: readonly string[]): Program =>
      new Program([...words, ...args], this.#project.folder, terminal);
    const plexo = this.#project.path(plexoMain);
    if (command === "node") {
      const previous = this.#programs.get(name);
      if (previous !== undefined) await expectSuccess(previous);
      const program = start(name);
      this.#programs.set(name, program);
      this.#latestOutput = () => program.output;
    } else if (command === "export") {
      const [variable = "", value = ""] = name.split("=");
      terminal.variables[variable] = value.replace("$PWD", this.#project.folder);
    } else if (line.startsWith("npx plexo keygen ")) await expectSuccess(start(plexo));
    else if (line.startsWith("npx plexo ")) {
      // The commands observe for a limited time, in which a busy machine may not run every program.
      this.#latestOutput = async () => {
        const program = start(...asOnTerminal, plexo);
        await program.exitCode;
        return program.output;
      };
    } else if (line === "npx tsc") await expectSuccess(start(tsc));
    else if (command === "npm" && name === "install") await this.#install(args);
    else throw new Error(`the test cannot run: ${line}`);
  }

  /** The project already has the packed plexo. Other packages come from the checkout, not a registry. */
  async #install(args: readonly string[]): Promise<void> {
    const names = args.filter((arg) => !["--save-dev", "./plexo.tgz"].includes(arg));
    await this.#project.link(
      names.filter((name) => !existsSync(this.#project.path("node_modules", name))),
    );
  }

  async #expectOutput(step: Step): Promise<void> {
    const [file] = filesNamedBy(step);
    const read = file === undefined ? this.#latestOutput : () => this.#program(file).output;
    // The lines may come in any order, as do the keys of a state.
    const lines = step.code.trim().split("\n").map(comparable);
    await vi.waitFor(async () => {
      const output = comparable(await read());
      const missing = lines.find((line) => !output.includes(line));
      if (missing !== undefined) throw new Error(`"${missing}" is not in the output: ${output}`);
    }, patiently);
    this.checkedOutputs++;
  }

  async #stop(file: string): Promise<void> {
    await this.#program(file).stop("SIGINT");
    this.#programs.delete(file);
  }

  #program(file: string): Program {
    const program = this.#programs.get(file);
    if (program === undefined) throw new Error(`the page has not started ${file}`);
    return program;
  }
}

async function expectSuccess(program: Program): Promise<void> {
  const code = await program.exitCode;
  if (code !== 0) throw new Error(`exit code ${String(code)}: ${program.output}`);
}

// The web page between these two parts needs a browser, which this test does not have.
const [oneMachine = "", , twoMachines = ""] = readFileSync("docs/tutorial.md", "utf8").split(
  /^## \d+\. Add a (?:second machine|web page)$/m,
);

let project: EmptyProject;
beforeAll(async () => {
  project = await EmptyProject.withPlexo();
});
afterAll(() => project?.[Symbol.asyncDispose]());

// It starts the compiler and a dozen programs, one after the other, while other tests run.
test("the tutorial works on one machine", { timeout: 600_000 }, async () => {
  // Other tests use the same topics on this machine, so this one gets a mesh of its own.
  const url = `mesh://test-${await freePort()}?interface=127.0.0.1`;
  const reader = new Reader(project, [], { PLEXO_VIA: url });
  await reader.follow(stepsOf(oneMachine.replaceAll("mesh://", url)));
  expect(reader.checkedOutputs).toBeGreaterThanOrEqual(13);

  // The page has stopped the cooler.
  const unanswered = new Program(["set.js", "A", "9"], project.folder, { variables: {} });
  expect(await unanswered.exitCode).toBe(1);
  expect(unanswered.output).toContain("NoAnswerError");
});

test("the tutorial's key reaches a second machine, and keeps a third one out", async (context) => {
  try {
    await setUpNamespaces();
  } catch (error) {
    if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
    context.skip(error.message);
  }
  const lan = await Lan.open({ near: ["first", "second", "third"] });
  onTestFinished(() => lan[Symbol.asyncDispose]());
  for (const host of lan.hosts) await host.ip("route", "add", "default", "dev", "eth0");
  const reader = new Reader(project, lan.hosts);
  await reader.prepare(stepsOf(oneMachine));
  const echo = [plexoMain, "echo", "dev.>", "--via", "mesh://?open"];
  const third = new Program(echo, project.folder, { host: lan.host("third"), variables: {} });
  await reader.follow(stepsOf(twoMachines));
  expect(reader.checkedOutputs).toBeGreaterThanOrEqual(2);
  await expect.poll(() => third.output, patiently).toContain("so they exchange nothing");
  expect(third.output).not.toContain("celsius");
});
