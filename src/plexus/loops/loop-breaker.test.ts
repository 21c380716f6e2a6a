import { beforeEach, describe, expect, test } from "vitest";
import { ArrivalSample } from "./arrival-sample.ts";
import { alternationsMax, LoopBreaker, roundsMax } from "./loop-breaker.ts";

interface Network {
  readonly name: string;
}

const x: Network = { name: "x" };
const y: Network = { name: "y" };
const z: Network = { name: "z" };
const networks = [x, y, z];

let arrivals: ArrivalSample<Network>;
let breaker: LoopBreaker<Network>;

beforeEach(() => {
  arrivals = new ArrivalSample();
  breaker = new LoopBreaker("dev.X.json", arrivals);
});

function arrive(text: string, from: Network, nowMs: number): readonly Network[] {
  return breaker.arrived(new TextEncoder().encode(text), from, networks, nowMs).loops;
}

/** A payload comes from the first, then from the second, as often; those that it is a loop with. */
function rounds(count: number, text: string, nowMs: number, one = x, other = y): Network[] {
  return Array.from({ length: count }, () => [
    ...arrive(text, one, nowMs),
    ...arrive(text, other, nowMs),
  ]).flat();
}

describe("LoopBreaker", () => {
  test("32 rounds in a second count as repeats; one more is a loop, which is reported once", () => {
    expect(roundsMax).toBe(32);
    expect(rounds(32, "20.0", 0)).toEqual([]);
    expect(rounds(1, "20.0", 999)).toEqual([x]);
    expect(rounds(100, "20.0", 999)).toEqual([]);
  });

  test("slower rounds are not a loop", () => {
    expect(rounds(32, "20.0", 0)).toEqual([]);
    expect(rounds(32, "20.0", 1_001)).toEqual([]);
    expect(rounds(1, "20.0", 1_002)).toEqual([x]);
  });

  test("after a loop, nothing is forwarded between the two networks for a second", () => {
    rounds(33, "20.0", 0);
    for (const nowMs of [0, 999]) {
      expect(breaker.mayForward(x, y, nowMs)).toBe(false);
      expect(breaker.mayForward(y, x, nowMs)).toBe(false);
      expect(breaker.mayForward(x, z, nowMs)).toBe(true);
      expect(breaker.mayForward(z, y, nowMs)).toBe(true);
    }
    expect(breaker.mayForward(x, y, 1_000)).toBe(true);
    expect(breaker.mayForward(y, x, 1_000)).toBe(true);
  });

  test("a storm that comes back pauses twice as long each time, a minute at most", () => {
    let nowMs = 0;
    const pauses = Array.from({ length: 9 }, () => {
      const start = nowMs;
      expect(rounds(33, "20.0", start)).toHaveLength(1);
      while (!breaker.mayForward(x, y, nowMs)) nowMs += 500;
      return nowMs - start;
    });
    expect(pauses).toEqual([1, 2, 4, 8, 16, 32, 60, 60, 60].map((seconds) => seconds * 1_000));
  });

  test("a storm that has not ended when its pause has is paused again at once", () => {
    rounds(33, "20.0", 0);
    rounds(33, "20.0", 800);
    expect(arrive("20.0", x, 1_000)).toEqual([y]);
    expect(breaker.mayForward(x, y, 2_999)).toBe(false);
  });

  test("a storm after a long peace pauses a second again", () => {
    rounds(33, "20.0", 0);
    // Peace has to last as long as the pause did.
    expect(rounds(33, "20.0", 2_000)).toEqual([x]);
    expect(breaker.mayForward(x, y, 2_999)).toBe(false);
    expect(breaker.mayForward(x, y, 3_000)).toBe(true);
  });

  test("payloads that come from the other network than before are a loop over 256 times in a second", () => {
    expect(alternationsMax).toBe(256);
    const texts = Array.from({ length: 600 }, (_, index) => `${index}`);
    // As a bridge of the original has it: each twice from the one, then twice from the other.
    const found = texts.findIndex((text) => rounds(2, text, 0, x, x).length > 0);
    expect(found).toBe(-1);
    const loop = texts.findIndex((text) => rounds(1, text, 0, y, y).length > 0);
    expect(loop).toBeGreaterThanOrEqual(256);
    // Some share a place, and only one of these is known.
    expect(loop).toBeLessThan(270);
  });

  test("the same number in two seconds is not a loop", () => {
    const texts = Array.from({ length: 400 }, (_, index) => `${index}`);
    for (const text of texts) expect(rounds(1, text, 0, x, x)).toEqual([]);
    for (const [index, text] of texts.entries()) {
      expect(rounds(1, text, index < 200 ? 0 : 1_001, y, y)).toEqual([]);
    }
  });

  test("a payload that comes once from each of two networks is not a round", () => {
    for (let index = 0; index < 10_000; index++) {
      const [one, other] = index % 2 === 0 ? [x, y] : [y, x];
      expect(rounds(1, `${index}`, 0, one, other)).toEqual([]);
    }
  });

  test("many payloads that circulate slowly are also a loop", () => {
    const texts = Array.from({ length: 30_000 }, (_, index) => `${index}`);
    // Three seconds a round.
    const found = [...texts, ...texts].findIndex(
      (text, index) => rounds(1, text, index / 10).length > 0,
    );
    expect(found).toBeGreaterThanOrEqual(texts.length);
    expect(found).toBeLessThan(texts.length + 2_000);
  });

  test("a payload that comes from only one network is never a round", () => {
    for (let times = 0; times < 10_000; times++) expect(arrive("20.0", x, 0)).toEqual([]);
    for (let times = 0; times < 32; times++) expect(arrive("20.0", y, 0)).toEqual([]);
    for (let times = 0; times < 32; times++) expect(arrive("20.0", z, 0)).toEqual([]);
  });

  test("a payload that comes too often from one network is suspect, and not forwarded for a while", () => {
    const payload = new TextEncoder().encode("20.0");
    const findings = Array.from({ length: 2_000 }, () => breaker.arrived(payload, x, networks, 0));
    expect(findings.filter(({ isSuspect }) => isSuspect)).toHaveLength(1);
    for (const other of [y, z]) {
      expect(breaker.mayForward(x, other, 0)).toBe(false);
      expect(breaker.mayForward(other, x, 0)).toBe(true);
      expect(breaker.mayForward(x, other, 2_001)).toBe(true);
    }
  });

  test("it is also suspect if the first copy, or some, came from another network", () => {
    for (const apartMs of [Number.POSITIVE_INFINITY, 500]) {
      const watched = new LoopBreaker<Network>("dev.X.json", new ArrivalSample());
      const payload = new TextEncoder().encode("20.0");
      const suspectAtMs: number[] = [];
      // A thousand copies a second.
      for (let nowMs = 0; nowMs < 3_000; nowMs++) {
        if (nowMs % apartMs === 0) watched.arrived(payload, y, networks, nowMs);
        if (watched.arrived(payload, x, networks, nowMs).isSuspect) suspectAtMs.push(nowMs);
      }
      expect(suspectAtMs).toHaveLength(1);
      expect(suspectAtMs[0]).toBeLessThan(600);
      expect(watched.mayForward(x, y, 3_000)).toBe(false);
      expect(watched.mayForward(y, x, 3_000)).toBe(true);
    }
  });

  test("payloads that circulate in groups do not count as coming from one network", () => {
    const payloads = Array.from({ length: 100 }, (_, index) =>
      new TextEncoder().encode(`${index}`),
    );
    const found: unknown[] = [];
    // Two thousand a second, eight from the one, then eight from the other.
    for (let count = 0; count < 8_000; count++) {
      const payload = payloads[Math.floor(count / 8) % 100] ?? new Uint8Array();
      const from = Math.floor(count / 800) % 2 === 0 ? x : y;
      const finding = breaker.arrived(payload, from, networks, count / 2);
      if (finding.isSuspect) found.push(finding);
    }
    expect(found).toEqual([]);
  });

  test("the rest of a storm after a pause is not suspect, from any network", () => {
    rounds(33, "20.0", 0);
    const payload = new TextEncoder().encode("20.0");
    const rest = Array.from({ length: 2_000 }, () => breaker.arrived(payload, x, networks, 500));
    expect(rest.filter(({ loops, isSuspect }) => isSuspect || loops.length > 0)).toEqual([]);
    expect(breaker.mayForward(x, z, 500)).toBe(true);
  });

  test("a loop of three networks pauses between all of them", () => {
    const loops = Array.from({ length: 33 }, () => networks.map((from) => arrive("20.0", from, 0)));
    expect(loops.flat()).toEqual(expect.arrayContaining([[x], [x, y]]));
    for (const to of [y, z]) expect(breaker.mayForward(x, to, 0)).toBe(false);
    expect(breaker.mayForward(y, z, 0)).toBe(false);
  });

  test("the same payload on another topic counts separately", () => {
    const other = new LoopBreaker("dev.Y.json", arrivals);
    rounds(32, "20.0", 0);
    const payload = new TextEncoder().encode("20.0");
    for (const from of [x, y]) expect(other.arrived(payload, from, networks, 0).loops).toEqual([]);
    expect(rounds(1, "20.0", 0)).toEqual([x]);
  });
});
