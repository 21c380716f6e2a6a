/** Calm: one thing happens after the other, and all followers must know of each in time. */
import type { Program } from "./program.ts";
import type { World } from "./world.ts";

/** A message takes so long at most, over all networks. */
const passageMs = 100;
/** A sender that is not heard is stale after this time. */
const silenceMs = 4_000;
/** A program that was away is known again after two beats. */
const returnMs = 4_000;
/** Where nobody can know who is there, and when a bridge has gone, followers are heard when they renew their lease. */
const renewalMs = 14_000;
/** A neighbour that has just died may be waited for. */
const readyMs = 4_000;
/** Subscribers have requested disputed ages, and senders have marked their replaced values. */
const agesMs = 4_000;
const idleMs = 11_000;
/** A follower counts as one for so long, if it does not say otherwise. */
const leaseMs = 30_000;

export function liveCalmly(world: World): void {
  world.beginCalm();
  checkAll(world);
  checkKeys(world);
  for (let left = 4; left > 0; left--) {
    takeStep(world);
    checkAll(world);
    checkKeys(world);
  }
  checkTraffic(world);
  checkAll(world);
}

/** A program sends and closes at once, before it can know who follows. */
export function passBy(world: World): void {
  const program = world.start();
  world.run(returnMs);
  if (program.ports.length > 1) return;
  for (let left = 10; left > 0; left--) world.send(program);
  world.withdraw(program);
  world.end(program, false);
  world.run(passageMs);
  checkGhosts(world);
}

function checkAll(world: World): void {
  for (const follower of world.followers) {
    if (!follower.isReady) throw new Error(`${follower.id} is not ready`);
    world.truth.checkAll(follower, world.truth.reachedFrom(follower));
  }
}

function checkGhosts(world: World): void {
  for (const each of world.followers) world.truth.checkGhosts(each, world.truth.reachedFrom(each));
}

function checkKeys(world: World): void {
  world.run(agesMs);
  world.truth.checkSettled(world.followers);
}

function takeStep(world: World): void {
  const { random, programs, networks } = world;
  const program = programs[random.below(programs.length)];
  const isBlind = networks.some(({ kind }) => kind === "blind");
  const backMs = isBlind || (program?.ports.length ?? 0) > 1 ? renewalMs : returnMs;
  const step = random.below(8);
  if (program === undefined || step === 0) {
    const predecessor = world.restartable.at(-1);
    const started = predecessor === undefined ? world.start() : world.restart(predecessor);
    started.follow();
    world.run(backMs);
    return;
  }
  /** Until everybody has found another way to those behind this program. */
  const detourMs = program.ports.length > 1 ? renewalMs : 0;
  switch (step) {
    case 1:
      for (let left = 10; left > 0; left--) world.send(program);
      world.markStale(program);
      world.withdraw(program);
      // The withdrawal may overtake the message, unless this is TCP.
      world.run(networks.every(({ kind }) => kind === "tcp") ? passageMs : returnMs);
      break;
    case 2:
      world.end(program, false);
      world.run(passageMs);
      if (detourMs === 0) checkGhosts(world);
      else world.run(silenceMs);
      checkGhosts(world);
      world.run(detourMs);
      break;
    case 3:
      world.end(program, true);
      world.run(silenceMs);
      checkGhosts(world);
      world.run(detourMs);
      break;
    case 4:
      world.stop(program);
      world.run(silenceMs);
      checkGhosts(world);
      world.run(detourMs);
      checkAll(world);
      world.goOn(program);
      world.run(backMs);
      break;
    case 5:
      for (const port of program.ports) world.cut(port);
      world.run(silenceMs);
      checkGhosts(world);
      world.run(detourMs);
      checkAll(world);
      for (const port of program.ports) world.mend(port);
      world.run(backMs);
      break;
    case 6:
      holdFor(world, program);
      break;
    default:
      program.unfollow();
      world.run(random.between(0, 1_000));
      program.follow();
      world.run(readyMs);
  }
}

/** A follower that does not read takes nobody for gone. */
function holdFor(world: World, program: Program): void {
  const [port, ...others] = program.ports;
  if (program.subscriber === undefined || port === undefined || others.length > 0) return;
  world.note(`${program.id} does not read`);
  port.hold();
  world.run(10_000);
  world.truth.checkComplete(program, world.truth.reachedFrom(program));
  port.release();
  world.run(passageMs);
}

/** While nothing happens, senders say that they live, and followers that they follow, once by each way. */
function checkTraffic(world: World): void {
  // Who was cut off each time when it renewed its lease is told everything again after the next time.
  world.run(renewalMs);
  const { said, programs } = world;
  const before = { ...said };
  world.run(idleMs);
  const talk = said.here + said.ask + said.told - before.here - before.ask - before.told;
  if (talk > 0) throw new Error(`${talk} messages were said although nothing happened`);
  const ports = programs.flatMap((each) => each.ports);
  // From the start of the rest on. The clock of a program that stood still is behind.
  const rememberedMs = idleMs + leaseMs + Math.max(0, ...programs.map(({ stillMs }) => stillMs));
  let wayCount = 0;
  for (const { isBroadcastOnly, network } of ports) {
    wayCount += isBroadcastOnly ? 1 : network.ports.size - 1 + network.leftWithin(rememberedMs);
  }
  // Twice, as a message may come by a shorter way after a longer one.
  const beatsMax = 2 * programs.length * Math.ceil(idleMs / 1_000) * wayCount;
  const followsMax = 2 * programs.length * 2 * ports.length;
  const beatCount = said.beat + said.beats - before.beat - before.beats;
  if (beatCount > beatsMax || said.follow - before.follow > followsMax) {
    throw new Error(
      `more was said in a time of rest than ${beatsMax} beats, ${followsMax} follows`,
    );
  }
}
