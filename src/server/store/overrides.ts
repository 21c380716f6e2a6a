/**
 * The keys of one topic for which a program has sent its own value. The bucket has one entry for each key,
 * so that value, and later its delete marker, take the place of the site's record.
 *
 * Each server that has the record keeps it as `replaced`. After the override, the first of them
 * puts it into the bucket again, with its original id and version. If the site has deleted the key,
 * each server that knows of the deletion writes that again.
 */
import { failureIncident } from "../../core/incident.ts";
import type { ServerEntry } from "../../core/server-store.ts";
import type { PlexusHost } from "../../plexus/host.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { StoreError } from "../../util/errors.ts";

/** The oldest are forgotten. Only the marker itself can then show that it ends an override. */
const keysMax = 200_000;

export class Overrides {
  readonly #host: PlexusHost;
  readonly #topic: string;
  /** By key: "open", or the version of the marker that has ended the override, which may be read again. */
  readonly #states = new Map<string, "open" | number>();
  /** The keys whose own value a state has seen replaced, by a program or by a record that is on its way. */
  readonly #replaced = new Set<string>();
  #hasWarned = false;

  constructor(host: PlexusHost, topic: string) {
    this.#host = host;
    this.#topic = topic;
  }

  /**
   * Call it with every entry, whatever its version: the program's clock may be wrong.
   * The markers of plexo 0.7 and earlier do not say what they withdraw, so earlier observations decide.
   * @returns Whether the entry is the marker of a program's own value.
   */
  observe(key: string, { impulse, writer, version, withdrawsOwn }: ServerEntry): boolean {
    const wasReplaced = this.#replaced.delete(key);
    if (writer !== undefined) return false;
    if (impulse !== undefined) {
      evictOldest(this.#states.set(key, "open"), keysMax);
      return false;
    }
    const state = this.#states.get(key);
    if (!withdrawsOwn && !wasReplaced && state !== "open" && state !== version) return false;
    evictOldest(this.#states.set(key, version), keysMax);
    return true;
  }

  noteReplaced(key: string): void {
    evictOldest(this.#replaced.add(key), keysMax);
  }

  /** Warns once, in advance: a server that starts during the override cannot know of the record. */
  warnOfMissingFile(key: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#report(
      key,
      "is overridden, and no longer in the bucket",
      "it is lost if all servers restart before the override ends; to prevent that, give each server a file store",
    );
  }

  reportDeletion(key: string): void {
    this.#report(
      key,
      "was deleted in the bucket",
      "a program without a known value of that key has withdrawn it; delete settings through a server",
    );
  }

  #report(key: string, what: string, why: string): void {
    if (this.#host.isClosing()) return;
    const text = `the site's value with the key ${JSON.stringify(key)} ${what}`;
    const incident = failureIncident("store-failed", text, new StoreError(why));
    this.#host.report({ topic: this.#topic, ganglion: this.#host.plexus.name, ...incident });
  }
}
