/** A publisher starts between two heartbeats of pyplexo, which reads only the plain form of a message. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { checkSame } from "../check-same.ts";
import { Lan } from "../epgm/lan.ts";
import type { Playable } from "../playable.ts";
import { commandOf } from "../versions.ts";
import { Member } from "./member.ts";

const messageCount = 30;
const types = ["Kept", "Plain"] as const;
/** Longer than any case, so that the subscriber sends only its first heartbeat. */
const silentMs = 600_000;

const companies = ["alone", "beside an older node of ours", "beside a newer node of ours"] as const;
type Company = (typeof companies)[number];

/** @param python As for `multicastCasesOf`. Without it, there are no cases. */
export function newPublisherCasesOf(python: string | undefined): readonly Playable[] {
  if (python === undefined) return [];
  return companies.map((company) => ({
    name: `multicast; original, ${company}, gets all values of a new publisher`,
    play: () => play(company, python),
  }));
}

async function play(company: Company, python: string): Promise<void> {
  await using lan = await Lan.open({ near: ["subscriber", "other", "publisher"] });
  const startOther = (): Member =>
    new Member({ kind: "ours", host: lan.host("other"), python, heartbeatIntervalMs: 2_000 });

  // pyplexo gets its addresses from a node of ours, which also receives its first heartbeat.
  await using older = startOther();
  await Promise.all(types.map((type) => older.adapt(type)));
  const host = lan.host("subscriber");
  await using subscriber = new Member({
    kind: "original",
    host,
    python,
    heartbeatIntervalMs: silentMs,
  });
  await Promise.all(types.map((type) => subscriber.adapt(type)));
  if (company !== "beside an older node of ours") await older.finish();
  await using newer = company === "beside a newer node of ours" ? startOther() : undefined;
  await Promise.all(types.map(async (type) => newer?.adapt(type)));

  const command = commandOf("ours", "multicast-publisher", "multicast://?open&interface=eth0");
  const [file, ...args] = lan.host("publisher").command([...command, `${messageCount}`]);
  const publisher = spawn(file, args, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(publisher, "close");
  try {
    await Promise.race([once(publisher.stdout, "data"), closed]);
    const all = Array.from({ length: messageCount }, (_, index) => index);
    for (const type of types) {
      await subscriber.reached(type, "publisher", messageCount - 1);
      checkSame(`the values of ${type}`, subscriber.of(type, "publisher"), all);
    }
    checkSame("the subscriber's incidents", subscriber.incidents, []);
  } finally {
    publisher.kill("SIGKILL");
    await closed;
  }
}
