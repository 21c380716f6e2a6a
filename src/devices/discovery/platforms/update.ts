/** `update`: whether a newer firmware than the installed one is available. */
import { type Behaviour, channel, objectOf, type StateRule, stateChannel } from "../rules.ts";
import { mismatch, NoValueError, quoted, textOf } from "../template/values.ts";
import { Flag } from "../types.ts";

const members =
  /^((installed|latest)_version|title|release_(summary|url)|entity_picture|in_progress|update_percentage)$/;

/** @throws unless both versions are numbers with dots, such as `v1.10.2`. */
function isNewer(latest: string, installed: string): boolean {
  if (latest === installed) return false;
  if (![latest, installed].every((each) => /^v?\d+(\.\d+)*$/.test(each))) {
    throw new NoValueError(`plexo cannot compare ${quoted(installed)} with ${quoted(latest)}`);
  }
  const [ours, theirs] = [installed, latest].map((each) => each.replace("v", "").split("."));
  const steps = theirs?.map((each, index) => Number(each) - Number(ours?.[index] ?? 0));
  return (steps?.find(Boolean) ?? 0) > 0;
}

export function update(): Behaviour {
  let versions: { installed_version?: unknown; latest_version?: unknown } = {};
  const take = (given: typeof versions): boolean | null => {
    if (!Object.keys(given).every((key) => members.test(key))) throw mismatch("a key is unknown");
    if (given.installed_version === null || given.latest_version === null) {
      throw mismatch("a version is null");
    }
    const { installed_version, latest_version } = { ...versions, ...given };
    versions = { installed_version, latest_version };
    if (installed_version === undefined || latest_version === undefined) return null;
    return isNewer(textOf(latest_version), textOf(installed_version));
  };
  const state: StateRule = {
    ...stateChannel,
    isStrict: true,
    read: (text) => (text === "" ? undefined : take(objectOf(text) ?? { installed_version: text })),
  };
  const latest: StateRule = {
    ...channel("latest_version_topic", "latest_version_template"),
    read: (text) => (text === "" ? undefined : take({ latest_version: text })),
  };
  return { neuron: Flag, inputs: [state, latest], state, otherStates: [latest] };
}
