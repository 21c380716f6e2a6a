/** Compares every reader with the history, when all is calm. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  type Expectation,
  expectationOf,
  redeliveredValuesOf,
  type Shown,
  silentValueOf,
} from "./expectation.ts";
import type { History } from "./history.ts";
import type { Readers, View } from "./readers.ts";
import type { Site } from "./site.ts";

/** A killed server's copies stay fresh for 3.5 s, and could hide a loss until then. */
const quietMs = 4_500;
/** How long the readers may take to become right. */
const settleSecondsMax = 30;
const pollMs = 400;
const describedKeysMax = 6;

interface WrongKey {
  readonly key: string;
  readonly expectation: Expectation;
  readonly wrong: readonly View[];
  readonly views: readonly View[];
}

export class Checker {
  /** The keys that were written since the previous check, and had exactly one right result. */
  judgedCount = 0;
  /** The number of such keys for which a documented limit allowed several results. */
  excusedCount = 0;
  readonly #site: Site;
  readonly #history: History;

  constructor(site: Site, history: History) {
    this.#site = site;
    this.#history = history;
  }

  /**
   * @param isShared See `Readers.follow`.
   * @throws {Error} (rejects) if a reader stays wrong.
   */
  async check(isShared: boolean): Promise<void> {
    const site = this.#site;
    await sleep(quietMs);
    // New readers start only afterwards, because the snapshots for them could repair a running reader.
    await this.#expectRight();
    await site.withNewReaders(isShared, (readers) => this.#expectRight(readers));
    this.#count();
    this.#history.calmTimes.push(this.#history.now());
  }

  async #expectRight(newReaders?: Readers): Promise<void> {
    const deadline = this.#history.now() + settleSecondsMax;
    for (;;) {
      const isLast = this.#history.now() > deadline;
      const running = await this.#site.read();
      const started = (await newReaders?.read()) ?? [];
      const wrongKeys = [...this.#history.writesByKey.keys()].flatMap((key) =>
        this.#judge(key, running, started),
      );
      if (wrongKeys.length === 0) return;
      if (isLast) throw new Error(this.#describe(wrongKeys));
      await sleep(pollMs);
    }
  }

  #expectationOf(key: string): Expectation {
    return expectationOf(this.#history, key);
  }

  #judge(key: string, running: readonly View[], started: readonly View[]): WrongKey[] {
    const expectation = this.#expectationOf(key);
    const views = [...running, ...started];
    const ofFirstState = shownBy(running[0], key);
    const { allowed } = expectation;
    const right = allowed.includes(ofFirstState) ? ofFirstState : allowed[0];
    const silent = silentValueOf(this.#history, key);
    const wrong = views.filter((view) => {
      const isSilent = view.name === "state of a running plexus" && shownBy(view, key) === silent;
      if (isSilent && silent === `${right} (silent)`) return false;
      if (!view.isHandler || typeof right === "number") return shownBy(view, key) !== right;
      // Without a fresh value, a running handler keeps its last one, and a new handler gets none.
      if (running.includes(view)) return false;
      const late = view.name.includes("client") ? redeliveredValuesOf(this.#history, key) : [];
      return !["none", ...late].includes(shownBy(view, key));
    });
    return wrong.length === 0 ? [] : [{ key, expectation, wrong, views }];
  }

  #count(): void {
    const since = this.#history.calmTimes.at(-1) ?? 0;
    for (const [key, writes] of this.#history.writesByKey) {
      if (writes.at(-1).began < since) continue;
      if (this.#expectationOf(key).limits.length === 0) this.judgedCount++;
      else this.excusedCount++;
    }
  }

  #describe(wrongKeys: readonly WrongKey[]): string {
    const countsByReader = new Map<string, number>();
    for (const { name } of wrongKeys.flatMap(({ wrong }) => wrong))
      countsByReader.set(name, (countsByReader.get(name) ?? 0) + 1);
    return [
      `${wrongKeys.length} of ${this.#history.writesByKey.size} keys have a wrong reader`,
      ...Array.from(countsByReader, ([name, count]) => `  ${name}: ${count}`),
      ...wrongKeys.slice(0, describedKeysMax).flatMap((each) => this.#describeKey(each)),
    ].join("\n");
  }

  #describeKey({ key, expectation: { allowed, limits }, wrong, views }: WrongKey): string[] {
    const why = limits.length === 0 ? "" : ` (limits: ${limits.join(", ")})`;
    const nameOf = (view: View): string =>
      wrong.includes(view) ? `${view.name} (WRONG)` : view.name;
    const namesByShown = new Map<Shown, string[]>();
    for (const view of views) {
      const shown = shownBy(view, key);
      namesByShown.set(shown, [...(namesByShown.get(shown) ?? []), nameOf(view)]);
    }
    return [
      `key ${key} should be ${allowed.join(" or ")}${why}; ${wrong.length} of ${views.length} readers are wrong`,
      ...Array.from(namesByShown, ([shown, names]) => `  ${shown} in ${names.join(", ")}`),
      ...this.#history.describe(key).map((line) => `    ${line}`),
    ];
  }
}

function shownBy({ shown }: View, key: string): Shown {
  return shown[key] ?? "none";
}
