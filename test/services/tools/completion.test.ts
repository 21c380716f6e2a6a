import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { allNeed } from "../../support/platform.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { runs } from "../../support/set-up/process.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "plexo-"));
});

afterEach(() => rmSync(folder, { recursive: true }));

/** Of util-linux: runs a program on a terminal of its own. */
const terminalMaker = "script";

/** How each shell starts without the user's settings, and loads the script. */
const shells = {
  bash: { start: "bash --norc --noprofile -i", load: "source ./script" },
  zsh: { start: "zsh -f -i", load: "autoload -U compinit; compinit -u -d ./dump; source ./script" },
  fish: { start: "fish --no-config --private -i", load: "source ./script" },
};

/** What is typed, `→` being the Tab key, and the arguments with which the command is then called. */
const typed = [
  ["ech→", "echo"],
  ["--vers→", "--version"],
  ["echo --via mul→", "echo --via multicast://"],
  ["echo --via=pair+→", "echo --via pair+ipc://"],
  ["echo --via wss→", "echo --via wss://"],
  ["echo a.B.json --coun→3 --fo→2", "echo a.B.json --count 3 --for 2"],
  ["send a.B.json --qu→", "send a.B.json --quiet"],
  ["schema --ne→forw→", "schema --need forward"],
  ["schema ./scr→", "schema ./script"],
  ["keygen scr→", "keygen script"],
  ["send scr→", "send scr"],
  ["help sen→", "help send"],
  ["completion z→", "completion zsh"],
] as const;

/** Types into a shell on a terminal of its own. Returns the arguments of each call of `plexo`. */
async function callsIn(name: keyof typeof shells): Promise<string[]> {
  const { stdout: script } = await new TestShell().run("completion", name);
  writeFileSync(join(folder, "script"), script);
  const { start, load } = shells[name];
  const show = 'printf "%s " "$@" >> calls; echo >> calls';
  const stub =
    name === "fish"
      ? `function plexo; ${show.replace('"$@"', "$argv")}; end`
      : `plexo() { ${show}; }`;
  const lines = typed.map(([keys]) => `plexo ${keys.replaceAll("→", "\t")}`);
  const terminal = spawn(terminalMaker, ["-qec", start, "/dev/null"], {
    cwd: folder,
    env: { ...process.env, HOME: folder, XDG_CONFIG_HOME: folder, TERM: "dumb" },
  });
  terminal.stdout.resume();
  terminal.stdin.end([load, stub, ...lines, "exit", ""].join("\n"));
  await once(terminal, "close");
  const calls = readFileSync(join(folder, "calls"), "utf8").trimEnd().split("\n");
  // Whether a value follows a space or = is the shell's habit.
  return calls.map((call) => call.trimEnd().replaceAll("=", " "));
}

const wanted = typed.map(([, call]) => call);

/** In CI, where all programs can be installed, a missing one is a failure. */
function miss(program: string, skip: (note: string) => void): void {
  const note = `${program} is missing`;
  if (peersArePromised()) throw new MissingPeer(note);
  skip(note);
}

describe("the script of plexo completion", () => {
  allNeed("Linux");

  test("completes commands, options and values in bash", async ({ skip }) => {
    for (const program of [terminalMaker, "bash"]) {
      if (!(await runs(program, ["--version"]))) miss(program, skip);
    }
    expect(await callsIn("bash")).toEqual(wanted);
  });

  test.for(["zsh", "fish"] as const)("does so in %s", { tags: "long" }, async (name, { skip }) => {
    if (!(await runs(name, ["--version"]))) miss(name, skip);
    expect(await callsIn(name)).toEqual(wanted);
  });
});
