/** The example `sender` of this package with a responder of the original. */

import { freePort } from "../../../support/free-port.ts";
import { RunningProgram } from "../../../support/running-program.ts";
import { checkSame } from "../check-same.ts";
import type { Peer } from "../peer.ts";
import type { Playable } from "../playable.ts";
import { Program } from "../program.ts";

export function conversationCasesOf(peers: readonly Peer[]): readonly Playable[] {
  return peers
    .filter(({ name }) => name === "original")
    .flatMap((original) => [
      { name: "example; sender of ours by a pair", play: () => converse(original, pairUrls) },
      { name: "example; sender of ours by pub/sub", play: () => converse(original, pubSubUrls) },
    ]);
}

/** The URLs of the sender and of the responder. */
type Urls = readonly [string, string];

async function pairUrls(): Promise<Urls> {
  const url = `pair://127.0.0.1:${await freePort()}`;
  return [url, `${url}?bind`];
}

async function pubSubUrls(): Promise<Urls> {
  const [one, other] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  return [`pubsub://${one}?peers=${other}`, `pubsub://${other}?peers=${one}`];
}

/** Checks that each Foo arrives at the responder, and each Bar at the sender. */
async function converse(original: Peer, makeUrls: () => Promise<Urls>): Promise<void> {
  const [ofSender, ofResponder] = await makeUrls();
  const [file, ...args] = original.command("foo_responder");
  await using responder = new Program("the responder", [file, ...args, ofResponder]);
  await responder.listening();
  const sender = new RunningProgram("examples/sender", [ofSender]);
  try {
    await responder.arrived(3);
    checkSame("Foos at the responder", responder.values, [1, 2, 3]);
    const answers = [1, 2, 3].map((number) => `Foo ${number} was answered by the original`);
    checkSame("Bars at the sender", (await sender.ended).slice(1), answers);
  } finally {
    sender.kill();
  }
}
