/** The Python scripts of examples/python with their TypeScript peer. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { freePort } from "../../../support/free-port.ts";
import { RunningProgram } from "../../../support/running-program.ts";
import { checkSame } from "../check-same.ts";
import type { Peer } from "../peer.ts";
import type { Playable } from "../playable.ts";

/** Only ends a script that hangs. */
const scriptMsMax = 120_000;

export function pythonCasesOf(peers: readonly Peer[]): readonly Playable[] {
  return peers.flatMap((peer) => {
    const play = peer.name === "pyzmq" ? withPyzmq : peer.name === "original" && withPyplexo;
    const name = `Python recipe; ${peer.name}`;
    return play ? [{ name, play: () => play(peer) }] : [];
  });
}

async function withPyzmq(peer: Peer): Promise<void> {
  const [own, office] = [await freePort(), await freePort()];
  const url = `pubsub://127.0.0.1:${office}?peers=127.0.0.1:${own}`;
  await runRecipe(peer, url, ["examples/python/cellar.py", `${own}`, `${office}`]);
}

async function withPyplexo(peer: Peer): Promise<void> {
  const port = await freePort();
  const url = `pair://127.0.0.1:${port}?bind`;
  await runRecipe(peer, url, ["examples/python/cellar_pyplexo.py", `${port}`]);
}

async function runRecipe(peer: Peer, url: string, script: readonly string[]): Promise<void> {
  const [python] = peer.command("sender");
  const office = new RunningProgram("examples/python/office", [url]);
  try {
    await office.prints("the office is open");
    const { stdout, stderr } = await promisify(execFile)(python, ["-B", ...script], {
      timeout: scriptMsMax,
    });
    checkSame("lines of the script", stdout.trimEnd().split("\n"), [
      "alert: tank A is too warm",
      "tank A: 12 bottles",
      "tank Z: no such tank",
    ]);
    checkSame("warnings of the script", stderr.split("\n").filter(Boolean), []);
    office.kill("SIGTERM");
    checkSame("lines of the office", await office.ended, [
      "the office is open",
      "tank A has 19.8 °C",
    ]);
  } finally {
    office.kill();
  }
}
