/** A customer's dashboard, with a button for each tank. The URL's query has the server and the token. */
import { connect } from "plexo/client";
import { Alarm, SetTarget, Temperature, WhoAmI } from "./types.js";

// The tests have Node's types, without the DOM.
interface HTMLElement {
  id: string;
  className: string;
  textContent: string;
  onclick: () => unknown;
  replaceChildren(...children: HTMLElement[]): void;
}
declare const document: Record<
  "getElementById" | "createElement" | "querySelector",
  (name: string) => HTMLElement
>;
declare const location: URL;

const query = new URLSearchParams(location.search);
const client = connect(query.get("server"), { token: query.get("token"), retryMaxMs: 500 });
const tanks = client.state(Temperature);
const patiently = { timeoutMs: 60_000 };
const collator = new Intl.Collator("en", { numeric: true });

function show(id: string, text: string): void {
  document.getElementById(id).textContent = text;
}

export function setTarget(tank: string, celsius: number): Promise<string> {
  return client.ask(SetTarget, { tank, celsius }, patiently).then(
    ({ by }) => `done by ${by}`,
    (error: Error) => `${error.name}: ${error.message}`,
  );
}

function buttonOf(tank: string): HTMLElement {
  const entry = tanks.entry(tank);
  if (entry === undefined) throw new Error(`the key ${tank} has no entry`);
  const { value, stale } = entry;
  const button = document.getElementById(tank) ?? document.createElement("button");
  button.id = tank;
  button.className = stale ? "stale" : "fresh";
  button.textContent = `${value.celsius} °C ${stale?.reason ?? ""}`.trim();
  button.onclick = async () => show("outcome", await setTarget(tank, value.celsius - 1));
  return button;
}

tanks.subscribe(() => {
  const keys = [...tanks.keys()].sort(collator.compare);
  document.querySelector("main").replaceChildren(...keys.map(buttonOf));
});
client.status.subscribe(() => show("status", client.status.getSnapshot().state));

export const subscribed = client.react(Alarm, ({ tank }) =>
  show("alarm", `alarm in ${tank}`),
).ready;

export function whoAmI(): Promise<string> {
  return client.ask(WhoAmI, {}, patiently);
}
