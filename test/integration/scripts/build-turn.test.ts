// @module-tag long
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterEach, beforeEach, expect, test } from "vitest";

const program = `
  import fs from "node:fs";
  import { syncBuiltinESMExports } from "node:module";
  import { takeBuildTurn } from ${JSON.stringify(new URL("../../../scripts/build-turn.js", import.meta.url).href)};
  BEFORE
  await takeBuildTurn(() => console.log("waits"));
  console.log("builds");
  process.stdin.resume();
`;

/**
 * Code for a builder: while it first reads who builds, `first` runs, and then this process takes the
 * turn.
 */
function overtaken(first: string): string {
  return `
    const read = fs.readFileSync;
    fs.readFileSync = (...given) => {
      fs.readFileSync = read;
      syncBuiltinESMExports();
      ${first}
      try {
        return read(...given);
      } finally {
        fs.writeFileSync(given[0], "${process.pid}");
      }
    };
    syncBuiltinESMExports();`;
}

let folder: string;
let holder: string;
const builders: Builder[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "plexo-build-turn-"));
  mkdirSync(join(folder, ".cache"));
  holder = join(folder, ".cache/building.txt");
});
afterEach(async () => {
  for (const each of builders.splice(0)) await each.end("SIGKILL");
  rmSync(folder, { recursive: true });
});

/** A process that takes the turn and then keeps it, as if it were building, until it is ended. */
class Builder {
  readonly #child;
  readonly #ended;
  readonly #lines;

  /** @param before Code that runs before the process takes the turn. */
  constructor(before = "") {
    const text = program.replace("BEFORE", () => before);
    this.#child = spawn(process.execPath, ["--input-type=module", "--eval", text], {
      cwd: folder,
      stdio: ["pipe", "pipe", "inherit"],
    });
    this.#ended = once(this.#child, "exit");
    this.#lines = createInterface(this.#child.stdout)[Symbol.asyncIterator]();
    builders.push(this);
  }

  async says(): Promise<string | undefined> {
    return (await this.#lines.next()).value;
  }

  /** Ends the process, by the end of its input or by a signal. */
  async end(signal?: "SIGKILL"): Promise<void> {
    if (signal === undefined) this.#child.stdin.end();
    else this.#child.kill(signal);
    await this.#ended;
  }
}

test.each([undefined, "SIGKILL"] as const)(
  "a second build waits for the first, also for one that is ended by %s",
  async (signal) => {
    const first = new Builder();
    expect(await first.says()).toBe("builds");
    const second = new Builder();
    expect(await second.says()).toBe("waits");
    await first.end(signal);
    expect(await second.says()).toBe("builds");
    await second.end();
    expect(existsSync(holder)).toBe(false);
  },
);

test("an old id that now belongs to another process does not block a build", async () => {
  writeFileSync(holder, String(process.pid));
  utimesSync(holder, 0, 0);
  expect(await new Builder().says()).toBe("builds");
});

test.each([
  ["ends", "fs.rmSync(given[0]);"],
  ["was killed", ""],
])(
  "when the builder %s and two processes wait, only one of them gets the turn",
  async (_, first) => {
    // No process has this id.
    writeFileSync(holder, "999999999");
    expect(await new Builder(overtaken(first)).says()).toBe("waits");
    expect(readFileSync(holder, "utf8")).toBe(String(process.pid));
  },
);

test("a process that ends does not remove the turn of another one", async () => {
  const builder = new Builder();
  expect(await builder.says()).toBe("builds");
  writeFileSync(holder, "1");
  await builder.end();
  expect(readFileSync(holder, "utf8")).toBe("1");
});
