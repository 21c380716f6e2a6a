/** Sends a message or a request of any type. It starts with the selected one. */
import type { VNode } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { deviceCommandOf, isDeviceState } from "../../../src/server/catalog/device-states.ts";
import type { TreeType, TypeDetail } from "../../../src/server/console/api.ts";
import { useQuery } from "../client.ts";
import { Icon } from "../icon.tsx";
import { status, types } from "../network.ts";
import { shownTopic } from "../selection.ts";
import { view } from "../view.ts";
import { Editor } from "./send/editor.tsx";
import { type Outgoing, Recent } from "./send/recent.tsx";

interface Chosen {
  readonly topic: string;
  readonly key?: string | undefined;
  readonly earlier?: Outgoing;
  /** Counts "Edit again", which resets the editor. */
  readonly editCount?: number;
}

const obstacles = {
  json: undefined,
  encrypted: "This type is encrypted, and the console has no key.",
  "no-schema": "No program announces the schema that is needed to encode this type.",
  "unknown-codec": "The console cannot encode this type's codec.",
};

export function SendPanel({ detail: selected }: { readonly detail: TypeDetail }): VNode {
  const [chosen, setChosen] = useState<Chosen | undefined>(undefined);
  const [wantedTopic, wantedKey] = [view.topic.value, view.key.value];
  const lastWanted = useRef(wantedTopic);
  const lastShown = useRef<string | undefined>(undefined);
  useLayoutEffect(() => {
    // Pausing writes the automatic selection into the view, although the user has selected nothing.
    const isAdopted =
      lastWanted.current === undefined &&
      wantedTopic === lastShown.current &&
      wantedKey === undefined;
    lastWanted.current = wantedTopic;
    if (!isAdopted) setChosen(undefined);
  }, [wantedTopic, wantedKey]);
  const shown = shownTopic.value;
  useLayoutEffect(() => void (lastShown.current = shown), [shown]);
  const { topic, key }: Chosen = chosen ?? {
    topic: selected.topic,
    key: selected.topic === wantedTopic ? wantedKey : undefined,
  };
  // Always the present, also while paused. The last detail stays if the type disappears.
  const latest = useQuery("type", { topic, key }, 1000);
  const known = useRef(selected);
  if (latest?.topic === topic) known.current = latest;
  else if (known.current.topic !== topic && selected.topic === topic) known.current = selected;
  const detail = known.current;
  const picker = useRef<HTMLSelectElement>(null);
  const options = useMemo(() => optionsOf(types.value ?? []), [types.value]);
  const readOnlyReason = status.value?.readOnlyReason;

  const editAgain = (earlier: Outgoing): void => {
    setChosen({ topic: earlier.topic, earlier, editCount: (chosen?.editCount ?? 0) + 1 });
    picker.current?.focus();
  };
  return (
    // Until the user selects a type, the page may select another. That must not replace a form in use.
    <div class="sender" onFocusIn={() => setChosen((current) => current ?? { topic, key })}>
      <h2>Send</h2>
      <div class="box row picker">
        <b class="clip">{topic === detail.topic ? detail.name : topic}</b>
        <code class="faint clip">{topic === detail.topic && detail.namespace}</code>
        <Icon name="open" class="faint push" />
        <select
          ref={picker}
          aria-label="Type to send"
          value={topic}
          onChange={({ currentTarget }) => setChosen({ topic: currentTarget.value })}
        >
          {options}
        </select>
      </div>
      {detail.topic === topic &&
        (key === undefined || detail.exampleKey === key) &&
        (isDeviceState(topic) ? (
          <DeviceState detail={detail} onEdit={editAgain} />
        ) : detail.readability === "json" ? (
          <Editor
            key={`${chosen?.editCount ?? 0} ${topic} ${JSON.stringify(key)}`}
            detail={detail}
            earlier={chosen?.earlier}
            obstacle={readOnlyReason}
          />
        ) : (
          <p class="faint small send-note">{obstacles[detail.readability]}</p>
        ))}
      <Recent onEdit={editAgain} />
    </div>
  );
}

interface DeviceStateProps {
  readonly detail: TypeDetail;
  readonly onEdit: (command: Outgoing) => void;
}

/** Offers the device's command, since a sent state would change only the display. */
function DeviceState({ detail, onEdit }: DeviceStateProps): VNode {
  const command = deviceCommandOf(detail.example ?? "{}");
  return (
    <>
      <p class="faint small send-note">Only the device reports this state.</p>
      {command && status.value?.readOnlyReason === undefined && (
        <div class="row send-actions">
          <button
            type="button"
            class="button"
            onClick={() => onEdit({ ...command, isRequest: false, key: undefined })}
          >
            Change with {command.name}…
          </button>
        </div>
      )}
    </>
  );
}

function optionsOf(all: readonly TreeType[]): VNode[] {
  const groups = new Map<string, VNode[]>();
  for (const { namespace, topic, name } of all) {
    const group = groups.get(namespace) ?? [];
    groups.set(namespace, group);
    group.push(
      <option key={topic} value={topic}>
        {name}
      </option>,
    );
  }
  return [...groups].map(([namespace, group]) => (
    <optgroup key={namespace} label={namespace}>
      {group}
    </optgroup>
  ));
}
