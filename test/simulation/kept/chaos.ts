/** Chaos: a time in which programs do what they like, and everything goes wrong. */
import type { Program } from "./program.ts";
import type { World } from "./world.ts";

/**
 * After the last fault, all must know everything within this time: a lost `follow` comes again after 10 s, and then
 * senders may be asked at several beats, one after the other.
 */
const healingMs = 14_000;

/** Less than the time between two beats. */
const newsMs = 500;

export function liveInChaos(world: World): void {
  const { random, networks } = world;
  world.isCalm = false;
  for (const network of networks) network.loss = random.pick([0, 0, 0.05, 0.3]);
  const slowness = random.pick([1, 1, 1, 10]);
  const endsMs = world.nowMs + 8_000 * slowness;
  while (world.nowMs < endsMs) {
    act(world);
    world.run(slowness * random.between(0, random.pick([5, 50, 500])));
  }
  world.note("all faults end");
  for (const network of networks) {
    network.loss = 0;
    for (const port of network.ports) {
      world.mend(port);
      port.release();
    }
  }
  for (const program of world.programs) if (program.isStopped) world.goOn(program);
  if (world.isOnlyTalk) keepTelling(world);
  else world.run(healingMs);
}

/** Gaps have to close while news go on, such as the counts of a busy program. */
function keepTelling(world: World): void {
  const busy = world.programs.filter(() => world.random.chance(0.3));
  for (let leftMs = healingMs; leftMs > 0; leftMs -= newsMs) {
    for (const program of busy) world.send(program);
    world.run(newsMs);
  }
}

function sendUnreadable(world: World, program: Program): void {
  if (world.isOnlyTalk || program.traits.hasOlderSchema) return;
  for (let left = 5; left > 0; left--) world.send(program, "payload");
}

function stepClock(world: World, program: Program): void {
  if (world.hasWrongClocks) world.stepClock(program);
}

function act(world: World): void {
  const { random, programs } = world;
  const program = programs[random.below(programs.length)];
  if (program === undefined || (programs.length < world.programsMax && random.onceIn(8))) {
    const predecessor = world.restartable[random.below(2 * world.restartable.length)];
    const started = predecessor === undefined ? world.start() : world.restart(predecessor);
    if (random.chance(0.5)) started.follow();
    return;
  }
  const [first, ...others] = program.ports;
  if (first === undefined) return;
  const port = random.pick([first, ...others]);
  const choice = random.below(100);
  if (choice < 44)
    for (let left = random.pick([1, 1, 5, 50]); left > 0; left--) world.send(program);
  else if (choice < 48) sendUnreadable(world, program);
  else if (choice < 50) stepClock(world, program);
  else if (choice < 58) world.withdraw(program);
  else if (choice < 62) world.markStale(program);
  else if (choice < 74) program.run(() => program.follow());
  else if (choice < 77) program.run(() => program.unfollow());
  else if (choice < 83) world.cut(port);
  else if (choice < 89) for (const each of program.ports) world.mend(each);
  else if (choice < 91) world.stop(program);
  else if (choice < 94) world.goOn(program);
  else if (choice < 95) port.hold();
  else if (choice < 97) port.release();
  else world.end(program, program.isStopped || random.chance(0.5));
}
