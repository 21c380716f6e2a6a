/** InteropCase: one plot, played by two peers in one setting. */
import { otherAct, type Setting } from "./encounter.ts";
import type { FormName } from "./foos.ts";
import type { Act, Peer, Transport } from "./peer.ts";
import { malformed, strangers, unreadable } from "./plots/disturbance.ts";
import { early, exchange, segments } from "./plots/exchange.ts";
import { late } from "./plots/late.ts";
import type { Plot } from "./plots/plot.ts";
import { responderKilled, senderKilled } from "./plots/restart.ts";
import { surplus } from "./plots/surplus.ts";

export interface InteropCase {
  readonly setting: Setting;
  readonly plot: Plot;
}

/** In the order of the columns in the table. */
export const plots: readonly Plot[] = [
  exchange,
  early,
  late,
  senderKilled,
  responderKilled,
  surplus,
  segments,
  ...strangers,
  unreadable,
  malformed,
];

/** What the two peers of a setting do. The one that listens comes first. */
export const roles: Readonly<Record<Transport, readonly [string, string]>> = {
  pair: ["binds", "connects"],
  pubsub: ["publishes", "subscribes"],
};

const transports: readonly Transport[] = ["pair", "pubsub"];
const forms: readonly FormName[] = ["json", "json-alias", "string", "pickle"];
const acts: readonly Act[] = ["sender", "responder"];

/** Every plot with every two peers in every suitable setting. */
export function casesOf(peers: readonly Peer[]): readonly InteropCase[] {
  return settingsOf(peers).flatMap((setting) =>
    plots.filter((plot) => plot.suits(setting)).map((plot) => ({ setting, plot })),
  );
}

function settingsOf(peers: readonly Peer[]): readonly Setting[] {
  return transports.flatMap((transport) => {
    const binders = transport === "pair" ? acts : acts.slice(0, 1);
    return couples(peers).flatMap(([binding, connecting]) =>
      forms.flatMap((form) =>
        binders.map((binder) => {
          const other = otherAct(binder);
          // "as": both keys exist, which the compiler does not see.
          const players = { [binder]: binding, [other]: connecting } as Record<Act, Peer>;
          return { transport, ...players, binder, form };
        }),
      ),
    );
  });
}

/**
 * Every two peers in both orders, and plexo with itself. Foreign peers are not tested with themselves,
 * and the previous release is tested only with the current code.
 */
function couples(peers: readonly Peer[]): readonly (readonly [binding: Peer, connecting: Peer])[] {
  return peers.flatMap((one, index) =>
    peers
      .slice(index)
      .filter((two) => one !== two || one.name === "ours")
      .filter((two) => !includes("previous", one, two) || includes("ours", one, two))
      .flatMap((two): [Peer, Peer][] =>
        one === two
          ? [[one, two]]
          : [
              [one, two],
              [two, one],
            ],
      ),
  );
}

function includes(wanted: Peer["name"], ...peers: readonly Peer[]): boolean {
  return peers.some(({ name }) => name === wanted);
}

/** The name of a case, which is unique. It begins with the most general part. */
export function nameOf({ setting, plot }: InteropCase): string {
  const { transport, binder, form, sender } = setting;
  const [binding, connecting] = [setting[binder].name, setting[otherAct(binder)].name];
  const [binds, connects] = roles[transport];
  const sends = binder === "sender" ? binds : connects;
  return [
    transport,
    `${binding} ${binds}, ${connecting} ${connects}`,
    form,
    `Foo from ${sender.name}, which ${sends}`,
    plot.what,
  ].join("; ");
}
