/** Kept values between the current code and release 0.2, in both directions. */
import type { NatsServerProgram } from "../../../support/set-up/nats-server.ts";
import { checkSame } from "../check-same.ts";
import type { Playable } from "../playable.ts";
import { commandOf, onEachTransport, type Testbed, type Version } from "../versions.ts";
import { KeptProgram } from "./program.ts";

const directions = [
  ["released-0.2", "ours"],
  ["ours", "released-0.2"],
] as const;

export function keptVersionCasesOf(nats: NatsServerProgram | undefined): readonly Playable[] {
  return directions.flatMap(([publisher, subscriber]) =>
    onEachTransport(
      nats,
      (transport) => `kept values; ${transport}; ${publisher} keeps, ${subscriber} subscribes`,
      (testbed) => play(testbed, publisher, subscriber),
    ),
  );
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

  // The first values may be published before a subscriber has connected.
  const incidents = [publisher, early, late].flatMap((each) => each.incidents);
  const unexpected = incidents.filter((each) => !each.includes("unclaimed"));
  checkSame("incidents", unexpected, []);
}
