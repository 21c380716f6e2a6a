/** Shows the two entries of each key as one: a program's value while it is later than the site's change. */
import type { Impulse } from "../../../core/impulse.ts";
import type {
  Marker,
  Owner,
  ServerEntry,
  StoreWatch,
  StoreWatcher,
} from "../../../core/server-store.ts";
import { versionOf } from "../../../protocol/kept/version.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";

interface Value {
  readonly impulse: Impulse;
  readonly storedAt: Date;
  readonly entry: ServerEntry | undefined;
}

/** What has happened to a key since it was last passed on. */
interface Change {
  ofProgram?: Value | undefined;
  isSettingNew?: boolean;
  /** Set if a value was deleted; see `StoreWatcher.deleted`. */
  isWithdrawal?: boolean;
  marker?: Marker;
}

/** As many as a state has keys. */
const deletionsMax = 100_000;

export class BothOwners implements StoreWatch {
  readonly ready: Promise<boolean>;
  readonly #watcher: StoreWatcher;
  readonly #watches: Readonly<Record<Owner, StoreWatch>>;
  readonly #settings = new Map<string, Value>();
  /** By key, the version of the site's delete marker. */
  readonly #deletions = new Map<string, number>();
  /** By key, the version of a program's value. Only a setting can return, so the value is not held. */
  readonly #programVersions = new Map<string, number>();
  /** Whose value the watcher has. */
  readonly #shown = new Map<string, Owner>();
  /** Changes wait while one of the two watches reads the topic. */
  readonly #reading = new Set<Owner>(["site", "program"]);
  readonly #changes = new Map<string, Change>();

  constructor(open: (watcher: StoreWatcher, owner: Owner) => StoreWatch, watcher: StoreWatcher) {
    this.#watcher = watcher;
    const site = open(this.#watcherOf("site"), "site");
    const program = open(this.#watcherOf("program"), "program");
    this.#watches = { site, program };
    this.ready = Promise.all([site.ready, program.ready]).then((both) => both.every(Boolean));
  }

  get problem(): string | undefined {
    return this.#watches.program.problem;
  }

  #watcherOf(owner: Owner): StoreWatcher {
    const watcher = this.#watcher;
    return {
      stored: (key, impulse, storedAt, entry) => {
        const value = { impulse, storedAt, entry };
        if (owner === "site") {
          this.#settings.set(key, value);
          this.#deletions.delete(key);
          this.#change(key, { isSettingNew: true });
        } else {
          // The last message of the stream has no entry.
          const version = entry?.version ?? versionOf(impulse) ?? storedAt.getTime() * 1_000;
          this.#programVersions.set(key, version);
          this.#change(key, { ofProgram: value });
        }
      },
      withdrawn: (key, storedAt, entry) => {
        watcher.withdrawn?.(key, storedAt, entry);
        if (owner === "program" || entry === undefined) return;
        // The marker may have only the time of a slow clock.
        const version = Math.max(entry.version, this.#settings.get(key)?.entry?.version ?? 0);
        evictOldest(this.#deletions.set(key, version), deletionsMax);
      },
      deleted: (key, isWithdrawal) => {
        (owner === "site" ? this.#settings : this.#programVersions).delete(key);
        this.#change(key, { isWithdrawal, ...(owner === "program" && { ofProgram: undefined }) });
      },
      markerAdded: (key, marker) => this.#change(key, { marker }),
      skipped: (key, impulse, storedAt) => watcher.skipped?.(key, impulse, storedAt),
      caughtUp: (isReadable) => {
        this.#reading.delete(owner);
        this.#passChanges();
        if (this.#reading.size === 0) watcher.caughtUp?.(isReadable);
      },
      interrupted: () => {
        this.#reading.add(owner);
        if (owner === "site") this.#deletions.clear();
        else watcher.interrupted?.();
      },
    };
  }

  #change(key: string, change: Change): void {
    if (this.#reading.size === 0) this.#pass(key, change);
    else this.#changes.set(key, { ...this.#changes.get(key), ...change });
  }

  #passChanges(): void {
    for (const [key, change] of this.#changes) {
      // The watcher may close this watch at any call.
      if (this.#reading.size > 0) return;
      this.#changes.delete(key);
      this.#pass(key, change);
    }
  }

  #pass(key: string, { ofProgram, isSettingNew, isWithdrawal, marker }: Change): void {
    const setting = this.#settings.get(key);
    const siteVersion = setting?.entry?.version ?? (this.#deletions.get(key) ?? 0) - 1;
    if ((this.#programVersions.get(key) ?? -1) > siteVersion) {
      if (isSettingNew) this.#watcher.overridden?.(key, setting?.entry);
      if (ofProgram !== undefined) this.#show(key, "program", ofProgram);
      return;
    }
    if (setting === undefined) {
      const wasShown = this.#shown.delete(key);
      if (wasShown || isWithdrawal !== undefined) this.#watcher.deleted(key, isWithdrawal ?? true);
    } else if (isSettingNew || this.#shown.get(key) !== "site") this.#show(key, "site", setting);
    if (marker !== undefined)
      this.#watcher.markerAdded?.(
        key,
        setting ? { ...marker, recordVersion: siteVersion } : marker,
      );
  }

  #show(key: string, owner: Owner, { impulse, storedAt, entry }: Value): void {
    this.#shown.set(key, owner);
    this.#watcher.stored(key, impulse, storedAt, entry);
  }

  close(): void {
    this.#watches.site.close();
    this.#watches.program.close();
  }
}
