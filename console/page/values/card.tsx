import type { VNode } from "preact";
import type { Field, TypeDetail, ValueEntry } from "../../../src/server/console/api.ts";
import { formatAge, formatClock, formatDuration } from "../../../src/server/console/format.ts";
import { connection } from "../client.ts";
import { Icon } from "../icon.tsx";
import { shownMs } from "../network.ts";
import { tokensOf } from "../panels/json-text.ts";
import { tintOf } from "../theme.ts";
import { view } from "../view.ts";
import { lineTints } from "./scene.ts";
import { staleReasons } from "./stale-reasons.ts";

interface Props {
  readonly entry: ValueEntry;
  readonly index: number;
  readonly detail: TypeDetail;
  /** Replaces the main field. */
  readonly field: Field | undefined;
}

export function Card({ entry, index, detail, field }: Props): VNode {
  const { key, text, unit, stale, senderName = "Unnamed sender" } = entry;
  const keyField = detail.kept?.keyField;
  const title =
    key === undefined
      ? senderName
      : keyField
        ? `${keyField.charAt(0).toUpperCase()}${keyField.slice(1)} ${key}`
        : key;
  const position = key === undefined ? -1 : detail.keys.indexOf(key);
  const tint =
    lineTints.value.get(entry.name ?? key ?? senderName) ?? tintOf(position < 0 ? index : position);
  // Without a connection, the page's clock stops.
  const isConnected = connection.value === "open";
  const knownAge = entry.isAgeUnknown ? "age unknown" : formatAge(shownMs.value - entry.timeMs);
  const age = isConnected ? knownAge : "not connected";
  return (
    <div
      class={`card ${stale ? "is-stale" : ""} ${text.length + (unit?.length ?? 0) / 2 > 9 ? "is-long" : ""}`}
      role="listitem"
    >
      <div class="row">
        {detail.fields.length > 0 && <i style={{ background: `var(${tint})` }} />}
        <span class="clip" title={title}>
          {entry.name ?? title}
        </span>
        {stale && (
          <span class="stale-flag row push">
            <Icon name="clock" />
            {isConnected ? `Stale for ${formatDuration(shownMs.value - stale.sinceMs)}` : "Stale"}
          </span>
        )}
      </div>
      <div
        class="big clip"
        title={(field ? exactFieldText(entry, field) : entry.exactText) ?? text}
      >
        {text}
        {unit !== undefined && <span>{unit}</span>}
      </div>
      {stale ? (
        <p>
          <b>{senderName}</b> {staleReasons[stale.reason].long}, {formatClock(stale.sinceMs)}
        </p>
      ) : (
        <p class="clip">{(entry.name ?? key) === undefined ? age : `${senderName}, ${age}`}</p>
      )}
      {entry.name !== undefined && key !== undefined && key === view.key.value && (
        <p>
          Key: <code>{key}</code>
        </p>
      )}
    </div>
  );
}

/** From the text of the JSON, which has all digits. */
function exactFieldText({ content }: ValueEntry, { path }: Field): string | undefined {
  if (content.kind !== "json") return undefined;
  return tokensOf(content.json).find((each) => each.kind === "value" && each.path === path)?.text;
}
