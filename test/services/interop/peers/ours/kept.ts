/**
 * A plexus whose Foos are kept or not: `kept.js kept|plain NETWORK...`, with networks as for `plexus.js`. The
 * first word of a Foo is its key.
 */
import { Neuron, openGanglion, Plexus, type State } from "plexo";
import { commandsOf, say, sayIncidents } from "./exchange.ts";
import { stringForm } from "./forms.ts";

export type KeptCommand =
  | { readonly foo: string }
  /** Say `joined` when so many others listen. */
  | { readonly receivers: number }
  | { readonly follow: boolean }
  | { readonly withdraw: string }
  | { readonly count: true };

const [mode, ...networks] = process.argv.slice(2);
const { foo: plainFoo, bar } = stringForm();
const { name, typeName, namespace, codec } = plainFoo;
const foo = new Neuron(typeName, namespace, codec, {
  keep: mode === "kept" && ((text) => text.split(" ")[0] ?? ""),
});
const ganglia = networks.map((text) => {
  // "as": the harness writes the options, and openGanglion checks them.
  const { url, ...options } = JSON.parse(text) as { readonly url: string };
  return openGanglion(url, options);
});
await using plexus = new Plexus({ ganglia: await Promise.all(ganglia) });
sayIncidents(plexus);
plexus.react(foo, (value) => say("arrived", { value }));
// Some peers answer.
plexus.react(bar, () => {});
let state: State<string> | undefined;
say("listening");
for await (const command of commandsOf<KeptCommand>()) {
  if ("foo" in command) await plexus.transmit(foo, command.foo);
  else if ("receivers" in command) {
    await plexus.ready(foo, command);
    say("joined");
  } else if ("withdraw" in command) plexus.withdraw(foo, command.withdraw);
  else if ("count" in command) say("counted", { counts: plexus.stats().topics[name] });
  else follow(command.follow);
}

function follow(wanted: boolean): void {
  state?.close();
  state = wanted ? plexus.state(foo) : undefined;
  if (state === undefined) return;
  const followed = state;
  const sayState = (): void =>
    say("state", { values: [...followed.entries()].map(({ value }) => value) });
  followed.on("change", sayState);
  // It may be closed before.
  void followed.ready.then(sayState, () => {});
}
