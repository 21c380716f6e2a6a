/** States and handlers with `kept: true`, in plexuses and in clients. */
import { openGanglion, Plexus } from "plexo";
import { connect } from "plexo/client";
import { serveCalls } from "./calls.js";
import { Setting } from "./types.js";

/** Each returns what one reader shows, by key. */
const readers = [];

async function open(url) {
  if (url.startsWith("ws:")) return connect(url, { retryMinMs: 50, retryMaxMs: 500 });
  return new Plexus({ ganglia: [await openGanglion(url)] });
}

function show({ value: { value }, isStale, stale }) {
  return isStale ? `${value} (${stale.reason})` : value;
}

function addState(name, program) {
  const state = program.state(Setting);
  readers.push(() => ({
    name: `state of ${name}`,
    isHandler: false,
    shown: Object.fromEntries(Array.from(state.entries(), (entry) => [entry.key, show(entry)])),
  }));
  return state.ready;
}

function addHandler(name, program) {
  const shown = {};
  readers.push(() => ({ name: `handler of ${name}`, isHandler: true, shown }));
  const handle = ({ tank, value }) => {
    shown[tank] = value;
  };
  return program.react(Setting, handle, { kept: true }).ready;
}

serveCalls({
  /** @param {boolean} isShared Whether the state and the handler have one plexus or client, or one each. */
  async follow(name, url, isShared) {
    const first = await open(url);
    const second = isShared ? first : await open(url);
    await Promise.all([addState(name, first), addHandler(name, second)]);
  },
  read: () => readers.map((read) => read()),
});
