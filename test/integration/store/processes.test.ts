// @module-tag long
// @module-tag node
/** The store through the public API, in real processes. `STORE_KILLS=200` sets the number of kills. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Worker } from "node:worker_threads";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { BuiltPackage } from "../../support/built-package.ts";
import { needs } from "../../support/platform.ts";
import { StoreFolder } from "./folder.ts";

const killCount = Number(process.env["STORE_KILLS"] ?? 8);
const programFile = fileURLToPath(new URL("program.js", import.meta.url));
const container = "unshare --map-root-user --mount --net --pid --fork --kill-child".split(" ");
const hasContainers = spawnSync(container[0], [...container.slice(1), "true"]).status === 0;

let built: BuiltPackage;
beforeAll(() => {
  built = new BuiltPackage();
});
afterAll(() => built.remove());

function argumentsFor({ directory }: StoreFolder): string[] {
  return [
    ...["index.js", "codec/json.js", "store/index.js"].map((name) => built.file(name)),
    directory,
  ];
}

class Program {
  readonly child: ChildProcess;
  readonly ended: Promise<unknown[]>;
  /** As the program sees it. */
  pid = 0;

  private constructor([file, ...args]: readonly string[]) {
    this.child = spawn(file, args, { stdio: ["ignore", "pipe", "inherit", "ipc"] });
    this.ended = once(this.child, "exit");
    onTestFinished(() => this.kill());
  }

  /** @param wrapper A command that runs the program. */
  static async start(folder: StoreFolder, wrapper: readonly string[] = []): Promise<Program> {
    const command = [...wrapper, process.execPath, programFile, ...argumentsFor(folder)];
    const program = new Program(command);
    program.pid = await program.#reply();
    return program;
  }

  static async open(folder: StoreFolder, wrapper: readonly string[] = []): Promise<Program> {
    const program = await Program.start(folder, wrapper);
    await program.run("open");
    return program;
  }

  run(...command: readonly unknown[]) {
    this.child.send(command);
    return this.#reply();
  }

  async kill(): Promise<void> {
    this.child.kill("SIGKILL");
    // In a container, the program outlives its wrapper for a moment, and keeps the pipe open.
    const { stdout } = this.child;
    await Promise.all([this.ended, stdout?.closed || once(stdout.resume(), "close")]);
  }

  async #reply() {
    const ended = this.ended.then((end) => [{ error: `the program ended: ${end.join(" ")}` }]);
    const [{ result, error }] = await Promise.race([once(this.child, "message"), ended]);
    if (error !== undefined) throw new Error(error);
    return result;
  }
}

test("kills at random moments lose nothing confirmed, and bring nothing withdrawn back", {
  timeout: 120_000 + killCount * 5_000,
}, async () => {
  const folder = new StoreFolder();
  const journal = join(folder.root, "journal");
  /** For each key, its confirmed version and then perhaps one in flight. */
  let allowed = new Map<string, string[]>();
  const counts = { confirmed: 0, killsInCompaction: 0 };
  for (let run = 0; ; run++) {
    const program = await Program.open(folder);
    const restored: Record<string, string> = await program.run("read");
    const versionOf = (key: string) => restored[key]?.trim() ?? "withdrawn";
    const keys = [...new Set([...allowed.keys(), ...Object.keys(restored)])];
    const wrong = keys.filter((key) => !allowed.get(key)?.includes(versionOf(key)));
    expect(wrong.map((key) => [key, versionOf(key), allowed.get(key)])).toEqual([]);
    if (run === killCount) break;
    allowed = new Map(keys.map((key) => [key, [versionOf(key)]]));

    await program.run("churn", journal, run);
    await sleep(Math.random() * 100);
    await program.kill();
    expect(await program.ended).toEqual([null, "SIGKILL"]);
    if (existsSync(`${folder.file}.tmp`)) counts.killsInCompaction += 1;
    for (const line of readFileSync(journal, "utf8").split("\n").slice(0, -1)) {
      const [event, key, version] = line.split(" ");
      const before = event === "confirmed" ? [] : (allowed.get(key) ?? ["withdrawn"]);
      allowed.set(key, [...before, version]);
      if (event === "confirmed") counts.confirmed += 1;
    }
    rmSync(journal);

    if (run % 4 !== 0) continue;
    const starting = await Program.start(folder);
    starting.child.send(["open"]);
    await sleep(Math.random() * 80);
    await starting.kill();
  }
  if (process.env["STORE_KILLS"]) console.log(counts);
});

describe("the lock", () => {
  test("refuses a second process, also while the first is paused", async () => {
    needs("POSIX signals");
    const folder = new StoreFolder();
    const [first, second] = await Promise.all([Program.open(folder), Program.start(folder)]);
    const refusal = `StoreError: cannot open the store ${folder.file}: it is in use by process ${first.pid} on `;
    await expect(second.run("open")).rejects.toThrow(refusal);
    await first.run("put", "a", "1");
    first.child.kill("SIGSTOP");
    await expect(second.run("open")).rejects.toThrow(refusal);
    await first.kill();
    await second.run("open");
    expect(await second.run("read")).toEqual({ a: "1" });
  });

  test("refuses a worker thread, and is released when a thread ends", async () => {
    const folder = new StoreFolder();
    const log = folder.open();
    const worker = new Worker(programFile, { argv: argumentsFor(folder), execArgv: [] });
    onTestFinished(async () => void (await worker.terminate()));
    await once(worker, "message");
    const open = async () => {
      worker.postMessage(["open"]);
      return (await once(worker, "message"))[0].error;
    };
    expect(await open()).toContain(`it is in use by process ${process.pid} on `);
    await log.close();
    expect(await open()).toBeUndefined();
    expect(folder.refusal().message).toContain("it is in use");
    await worker.terminate();
    expect(folder.read()).toEqual({});
  });

  test("does not keep a process alive", async () => {
    const folder = new StoreFolder();
    const program = await Program.open(folder);
    await program.run("put", "a", "1");
    program.child.disconnect();
    expect(await program.ended).toEqual([0, null]);
    expect(await (await Program.open(folder)).run("read")).toEqual({ a: "1" });
  });

  test("goes to exactly one of several processes that find it stale together", async () => {
    const folder = new StoreFolder();
    await (await Program.open(folder)).kill();
    let racers = await Promise.all(Array.from({ length: 4 }, () => Program.start(folder)));
    while (racers.length > 1) {
      const atMs = Date.now() + 20;
      const outcomes = await Promise.allSettled(racers.map((racer) => racer.run("open", atMs)));
      const winners = racers.filter((_, index) => outcomes[index].status === "fulfilled");
      expect(winners).toHaveLength(1);
      for (const { reason } of outcomes) if (reason) expect(reason.message).toContain("in use by");
      expect(readdirSync(folder.directory).length).toBeLessThanOrEqual(3);
      await winners[0].kill();
      racers = racers.filter((racer) => racer !== winners[0]);
    }
  });

  test.runIf(hasContainers)("works between containers whose process id is 1", async () => {
    const folder = new StoreFolder("long".repeat(40));
    const first = await Program.open(folder, container);
    const second = await Program.start(folder, container);
    expect([first.pid, second.pid]).toEqual([1, 1]);
    await first.run("put", "a", "1");
    await expect(second.run("open")).rejects.toThrow("it is in use by process 1 on ");
    await first.kill();
    await second.run("open");
    expect(await second.run("read")).toEqual({ a: "1" });
  });
});

describe("no room", () => {
  const large = "x".repeat(50_000);

  test.runIf(hasContainers)("a full disk rejects, opens, and works again with room", async () => {
    const folder = new StoreFolder();
    mkdirSync(folder.directory);
    const mount = 'mount -t tmpfs -o size=256k tmpfs "$0" && exec "$@"';
    const wrapper = ["unshare", "--map-root-user", "--mount", "sh", "-c", mount, folder.directory];
    const program = await Program.open(folder, wrapper);
    const filler = `/proc/${program.pid}/root${folder.directory}/filler`;
    const fill = () => expect(() => writeFileSync(filler, Buffer.alloc(300_000))).toThrow("ENOSPC");
    const refusal = `StoreError: cannot write the store ${folder.file}: the disk is full (ENOSPC)`;
    await program.run("put", "a", "1");
    await program.run("put", "b", "2");

    fill();
    await expect(program.run("put", "c", large)).rejects.toThrow(refusal);
    await expect(program.run("withdraw", "b")).rejects.toThrow(refusal);
    rmSync(filler);
    await program.run("put", "d", "4");

    fill();
    await expect(program.run("put", "a", large)).rejects.toThrow(refusal);
    await program.run("close").catch(() => {});
    await program.run("open");
    expect(await program.run("read")).toEqual({ a: "1", c: large, d: "4" });
  });

  test("a file size limit rejects, and a kill then loses nothing confirmed", async () => {
    needs("a POSIX shell");
    const folder = new StoreFolder();
    const program = await Program.open(folder, ["sh", "-c", 'ulimit -f 16 && exec "$@"', "sh"]);
    await program.run("put", "a", "1");
    await expect(program.run("put", "b", large)).rejects.toThrow("size limit (EFBIG)");
    // The short record must not end up behind the remains of the long one.
    await program.run("put", "b", "2");
    await expect(program.run("put", "a", large)).rejects.toThrow("size limit (EFBIG)");
    await program.kill();
    expect(await (await Program.open(folder)).run("read")).toEqual({ a: "1", b: "2" });
  });
});
