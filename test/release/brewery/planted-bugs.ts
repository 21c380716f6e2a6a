/** Planted bugs: changes of the built package that the brewery test has to find. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Edit, edited } from "../../simulation/mutated-build.ts";

export interface PlantedBug extends Omit<Edit, "file"> {
  readonly name: string;
  /** A check that must fail. */
  readonly check: string;
}

const showsCurrentValue = "a reader on a calm path shows the current value as fresh";

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: "bridge-drops-replies",
    check: "a request on a calm path gets its reply",
    code: "#forward(frame, back, hopCount) {",
    broken: '#forward(frame, back, hopCount) { if (frame.kind === "reply") return undefined;',
  },
  {
    name: "state-route-fails",
    check: showsCurrentValue,
    code: "await readAll(view, topic, keys)",
    broken: 'await Promise.reject(new Error("planted"))',
  },
  {
    name: "post-never-confirmed",
    check: "a valid value is accepted on a calm path",
    code: "isPartial ? this.#flushConnected(since) : this.#plexus.flush({ since })",
    broken: "new Promise(() => {})",
  },
  {
    name: "store-never-writes",
    check: showsCurrentValue,
    code: "put(topic, key, value, copies) {",
    broken: "put(topic, key, value, copies) { return Promise.resolve();",
  },
  {
    name: "order-by-arrival",
    check: "an old value never replaces a newer one",
    code: "function isLater(one, other) {",
    broken: "function isLater(one, other) { return one.arrival > other.arrival;",
  },
  {
    name: "unreadable-update-ignored",
    check: "a fresh value is the current one",
    code: "view.conflicts.putUnusable(key, arrival);",
    broken: "",
  },
  {
    name: "fallback-sent-once",
    check: "the relay is off while its thermostat or thermometer is gone",
    code: "&& wanted.isReached",
    broken: "&& wanted.wasDelivered",
  },
  {
    name: "changed-schema-ignored",
    check: "a recording has the schema of each sender",
    code: "? this.#schemas.share(value)",
    broken: '&& !value.text.includes("jammed") ? this.#schemas.share(value)',
  },
  {
    name: "recorder-skips-client-messages",
    check: "a recording counts its gaps",
    code: "#append(part, given) {",
    broken: `#append(part, given) {
      const isOfClient = given.kind === "message" && Buffer.from(given.payload).includes("sensor#");
      if (isOfClient && Math.random() < 0.2) return undefined;`,
  },
  {
    name: "export-omits-snapshots",
    check: "an export has each recorded message once",
    code: "if (source.addMessage(event))",
    broken: 'if (source.addMessage(event) && event.role !== "snapshot")',
  },
  {
    name: "complete-at-once",
    check: "a state that is called complete is complete",
    code: "this.#rejectReady = reject;",
    broken: "resolve({ isComplete: true, missingCount: 0 });",
  },
  {
    name: "late-message-misdated",
    check: "an exported row has its sender, and the time of the logger's clock",
    code: "sender?.clock.delayOf(sentAtMs, arrivedMs) ?? 0",
    broken: "(sender?.clock.delayOf(sentAtMs, arrivedMs) ?? 0) + 60_000",
  },
];

/**
 * The file in `dist` that the bug changes, with its new text. The bundler chooses the names of the files.
 * @throws {Error} if the code to replace does not occur exactly once.
 */
export function plantedFile(bug: PlantedBug, dist: string): { path: string; text: string } {
  const paths = readdirSync(dist, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".js"))
    .map((name) => join(dist, name))
    .filter((path) => readFileSync(path, "utf8").includes(bug.code));
  if (paths.length !== 1) throw new Error(`${bug.name}: ${paths.length} files have ${bug.code}`);
  const [path] = paths as [string];
  return { path, text: edited(bug.name, readFileSync(path, "utf8"), { ...bug, file: path }) };
}
