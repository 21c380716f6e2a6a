/** The promises about settings. They run one after the other on each site, with new keys. */
import type { ExpectStatic } from "vitest";
import type { Cast, Keys } from "./keys.ts";
import { Limit, Setting } from "./programs/types.js";
import type { Configuration } from "./replica.ts";
import type { Site, Writer } from "./site.ts";

interface Stage {
  readonly site: Site;
  readonly expect: ExpectStatic;
  /** By default of `Setting`, for all writers and devices. */
  readonly newKeys: (cast?: Partial<Cast>) => Keys;
}

interface Scene {
  /** Its heading in docs/guarantees.md. */
  readonly promise: string;
  /** Default: for every configuration. */
  readonly holds?: (configuration: Configuration) => boolean;
  readonly run: (stage: Stage) => Promise<void>;
}

/** The writers whose values belong to the site. */
function siteWritersOf({ writers }: Site): Writer[] {
  return writers.filter(({ name }) => name !== "plexus");
}

export const scenes: readonly Scene[] = [
  {
    promise: "A save runs each handler once",
    async run({ site, newKeys }) {
      const keys = newKeys();
      const [plexus] = site.devices;
      const values = Array.from({ length: 10 }, (_, index) => index);
      for (const value of values) await Promise.all(keys.send(value));
      await keys.expect("shown", 9);
      await keys.delete();
      await keys.set(20);
      await keys.expect("handled", [...values, 20]);
      // A snapshot can overtake a stream's messages, which the handler then skips.
      if (site.nats !== undefined) await keys.expectKeptToRiseTo(20, plexus);
      else await keys.expect("handledKept", [...values, 20], [plexus]);
    },
  },
  {
    promise: "Every writer changes the same setting",
    async run({ site, newKeys }) {
      const writers = siteWritersOf(site);
      for (const other of writers) {
        const keys = newKeys({ writers });
        await keys.set(20);
        await keys.set(4, other);
        await keys.delete();
        await keys.expect("handled", [20, 4]);
      }
    },
  },
  {
    promise: "A setting returns when its override ends",
    async run({ site, newKeys }) {
      const keys = newKeys();
      await keys.set(20);
      await keys.set(4, site.scheduler);
      await keys.delete(20, site.scheduler);
      for (const device of site.devices) await keys.expectKeptToEndAt(20, device);
      await keys.set(21);
      await keys.delete();
      await keys.expect("handled", [20, 4, 21]);
    },
  },
  {
    promise: "A setting needs no publisher",
    async run({ site, newKeys }) {
      const writers = siteWritersOf(site);
      const keys = newKeys({ type: Limit, writers, devices: await site.follow(Limit) });
      // HTTP comes first, and again after the clients have published the type.
      const turns = [...writers, ...writers];
      for (const [value, writer] of turns.entries()) await keys.set(value, writer);
      await keys.delete();
      await keys.expect("handled", [...turns.keys()]);
    },
  },
  {
    promise: "A setting survives a crash of its servers",
    async run({ site, newKeys }) {
      const [kept, deleted] = [newKeys(), newKeys()];
      await deleted.set(20);
      await deleted.delete();
      await kept.set(20);
      await site.crash();
      // Running devices may not have noticed the crash yet.
      const devices = [...(await site.follow(Setting)), ...site.devices];
      await kept.expect("shown", 20, devices);
      await site.learned(Setting);
      await Promise.all(site.devices.map((device) => device.resubscribed()));
      await kept.set(21);
      await kept.expect("handled", [20, 21]);
      await kept.delete();
      await deleted.expect("shown", "none", devices);
    },
  },
  {
    promise: "A save without NATS is stored or changes nothing",
    holds: ({ storage }) => storage !== "file",
    async run({ site, expect, newKeys }) {
      const keys = newKeys({ writers: siteWritersOf(site) });
      const hasFile = site.configuration.storage !== "bucket";
      const [, neighbour] = site.devices;
      const untouched = newKeys();
      await untouched.set(20);
      await keys.set(20);
      await site.nats.stop();
      try {
        const outcomes = await Promise.all(
          keys.send(28).map((save) => save.then(() => "saved", String)),
        );
        // The HTTP gateway of a user's own server also waits for the network.
        const expected = hasFile ? /^saved$|504.*may still/ : /Error/;
        for (const outcome of outcomes) expect(outcome).toMatch(expected);
        await keys.expect("handled", hasFile ? [20, 28] : [20], [neighbour]);
      } finally {
        await site.nats.restart();
      }
      await keys.expect("shown", hasFile ? 28 : 20);
      await untouched.expect("shown", 20);
      await keys.set(21);
      if (hasFile) await keys.expect("handled", [20, 28, 21], [neighbour]);
      else await keys.expect("handled", [20, 21]);
    },
  },
  {
    promise: "A deploy changes no setting",
    async run({ site, newKeys }) {
      const [kept, deleted] = [newKeys(), newKeys()];
      const [plexus] = site.devices;
      await kept.set(20);
      // After the outage of the previous scene, the value may have been stale until its writer replied.
      kept.restartChanges(plexus);
      await deleted.set(20);
      await deleted.delete();
      // The promise excepts a value that the other replica has yet to read from the bucket.
      if (site.replicas.length > 1) await kept.expectOnServers(site.replicas.length, plexus);
      for (const replica of site.replicas) {
        await replica.stop("SIGTERM");
        await replica.start();
        await kept.expect("shown", 20);
        await site.learned(Setting);
        await Promise.all(site.devices.map((device) => device.resubscribed()));
        const meanwhile = newKeys();
        await meanwhile.set(4);
        await meanwhile.delete();
        await meanwhile.expect("handled", [4]);
      }
      if (site.replicas.length > 1) await kept.expect("changes", [20], [plexus]);
      await kept.set(21);
      await kept.expect("handled", [20, 21]);
      await kept.delete();
      await deleted.expect("shown", "none");
    },
  },
];
