/** The URL decides whether pyplexo on another host is a peer: `multicast://?open`, but not `multicast://`. */
import { checkSame } from "../check-same.ts";
import { Lan } from "../epgm/lan.ts";
import type { Playable } from "../playable.ts";
import { Member, type MemberOptions } from "./member.ts";

const type = "Reach";
const texts = Array.from({ length: 30 }, (_, index) => index);
const probeIntervalMs = 100;

/** @param python As for `multicastCasesOf`. Without it, there are no cases. */
export function reachCasesOf(python: string | undefined): readonly Playable[] {
  if (python === undefined) return [];
  const name = "multicast; original on another host talks with ?open, and gets nothing without it";
  return [{ name, play: () => play(python) }];
}

async function play(python: string): Promise<void> {
  await using lan = await Lan.open({ near: ["original", "open", "closed"] });
  for (const host of lan.hosts) await host.ip("route", "add", "default", "dev", "eth0");
  const start = (hostName: string, url?: MemberOptions["url"]): Member => {
    const kind = url === undefined ? "original" : "ours";
    return new Member({ kind, host: lan.host(hostName), python, heartbeatIntervalMs: 2_000, url });
  };
  await using closed = start("closed", "multicast://");
  await using closedPeer = start("closed", "multicast://");
  await using open = start("open", "multicast://?open");
  await using original = start("original");
  const members = [closed, closedPeer, open, original];
  await Promise.all(members.map((member) => member.hears(1)));
  for (const member of members) await member.adapt(type);

  const routes = [
    [closedPeer, closed],
    [original, open],
    [open, original],
  ] as const;
  const timer = setInterval(() => {
    for (const member of members) member.do({ type, texts: ["probe"] });
  }, probeIntervalMs);
  try {
    for (const [receiver, sender] of routes) await receiver.probed(type, sender.name);
  } finally {
    clearInterval(timer);
  }
  for (const [receiver, sender] of routes) {
    sender.do({ type, texts });
    await receiver.reached(type, sender.name, texts.length - 1);
  }
  for (const [receiver, sender] of routes) {
    checkSame(`${sender.name} at ${receiver.name}`, receiver.of(type, sender.name), texts);
    checkSame(`the incidents at ${receiver.name}`, receiver.incidents, []);
  }
  checkSame("closed at original", original.of(type, closed.name), []);
  checkSame("original at closed", closed.of(type, original.name), []);
}
