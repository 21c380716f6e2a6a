/** Messages and kept values between the current code and the previous release, in both directions. */
import { checkSame } from "../check-same.ts";
import type { Playable } from "../playable.ts";
import {
  commandOf,
  onEachTransport,
  type Servers,
  type Testbed,
  type Version,
} from "../versions.ts";
import { KeptProgram } from "./program.ts";

export function keptVersionCasesOf(servers: Servers): readonly Playable[] {
  const cases = (publisher: Version, subscriber: Version) =>
    onEachTransport(
      servers,
      (transport) => `kept values; ${transport}; ${publisher} keeps, ${subscriber} subscribes`,
      (testbed) => play(testbed, publisher, subscriber),
    );
  const unprotected = (publisher: Version, subscriber: Version) =>
    onEachTransport(
      servers,
      (transport) =>
        `kept values; ${transport}; ${publisher} keeps, ${subscriber} subscribes, without protectedState`,
      (testbed) => playUnprotected(testbed, publisher, subscriber),
    ).filter(({ name }) => /; (nats|mqtt);/.test(name));
  return [cases, unprotected].flatMap((casesOf) => [
    ...casesOf("previous", "ours"),
    ...casesOf("ours", "previous"),
  ]);
}

/** The current program reports the other. */
async function playUnprotected(
  testbed: Testbed,
  publishes: Version,
  subscribes: Version,
): Promise<void> {
  const [[url = ""] = []] = await testbed.network(1);
  const start = async (name: string, version: Version): Promise<KeptProgram> => {
    const command = commandOf(version, "kept", "kept", [url.replace("?protectedState", "")]);
    const program = testbed.own(new KeptProgram(name, command));
    await program.listening();
    return program;
  };
  const publisher = await start("the publisher", publishes);
  publisher.do({ foo: "a 1" });
  const subscriber = await start("the subscriber", subscribes);
  subscriber.do({ follow: true });
  await (publishes === "ours" ? publisher : subscriber).reported("protectedState");
}

async function play(testbed: Testbed, publishes: Version, subscribes: Version): Promise<void> {
  const urls = await testbed.network(3);
  const start = async (name: string, version: Version): Promise<KeptProgram> => {
    const command = commandOf(version, "kept", "kept", urls.shift());
    const program = testbed.own(new KeptProgram(name, command));
    await program.listening();
    return program;
  };
  const publisher = await start("the publisher", publishes);
  const early = await start("the early subscriber", subscribes);
  early.do({ follow: true });
  await early.knows([]);
  for (const foo of ["a 1", "b 1", "a 2", "c 1"]) publisher.do({ foo });
  await early.knows(["a 2", "b 1", "c 1"]);
  publisher.do({ withdraw: "b" });
  await early.knows(["a 2", "c 1"]);

  const late = await start("the late subscriber", subscribes);
  late.do({ follow: true });
  await late.knows(["a 2", "c 1"]);
  publisher.do({ withdraw: "a" });
  publisher.do({ foo: "c 2" });
  for (const each of [early, late]) await each.knows(["c 2"]);

  if (!testbed.hasBroker) await publisher.joined(2);
  const messages = ["d 1", "d 2", "d 3"];
  for (const foo of messages) publisher.do({ foo });
  for (const each of [early, late]) {
    await each.arrived("d 3");
    checkSame(
      "messages",
      each.values.filter((value) => value.startsWith("d ")),
      messages,
    );
  }

  // The first values may be published before a subscriber has connected.
  const incidents = [publisher, early, late].flatMap((each) => each.incidents);
  const unexpected = incidents.filter((each) => !each.includes("unclaimed"));
  checkSame("incidents", unexpected, []);
}
