import type { VNode } from "preact";
import type { RowSummary, TreeType } from "../../../src/server/console/api.ts";
import { Icon } from "../icon.tsx";
import { startDrag } from "../selection.ts";
import { tintOf } from "../theme.ts";
import { levels, type Row } from "./rows.ts";
import type { Summary } from "./summaries.ts";

interface Props {
  readonly row: Row;
  readonly index: number;
  readonly top: number;
  readonly summary: Summary | undefined;
  readonly isActive: boolean;
  readonly isSelected: boolean;
}

/** A longer label of a key takes the room of its sparkline. */
const shortLabelMax = 24;

export function TreeRow({ row, index, top, summary, isActive, isSelected }: Props): VNode {
  const common = {
    id: `row-${index}`,
    role: "treeitem",
    style: { top: `${top}px` },
    "data-index": index,
    "data-active": isActive,
    "aria-level": levels[row.kind],
    "aria-posinset": row.position + 1,
    "aria-setsize": row.siblingCount,
    "aria-expanded": row.isOpen,
    "aria-selected": isSelected,
  } as const;
  if (row.kind === "group") {
    return (
      <div {...common} class="group row" title={row.namespace}>
        <Icon name={row.isOpen ? "open" : "shut"} />
        <code class="clip">{row.namespace}</code>
        <span class="faint small push">{row.typeCount}</span>
      </div>
    );
  }
  const { type, key } = row;
  const current = summary?.value;
  const isStale = current?.tone === "stale";
  const match = key === undefined ? type.match : undefined;
  const tint = isStale ? "--faint" : key === undefined ? "--soft" : tintOf(row.position);
  const label = current?.name ?? key ?? type.name;
  const isLongKey = key !== undefined && label.length > shortLabelMax;
  const showsEnd = isLongKey || label === key;
  const hasSpark =
    !isLongKey && match === undefined && current?.spark?.some((value) => value !== null);
  return (
    <div
      {...common}
      class={`type ${key === undefined ? "" : "is-key"} ${hasSpark ? "has-spark" : ""} ${isLongKey ? "is-long" : ""}`}
      data-tone={current?.tone}
      draggable
      onDragStart={(event) => startDrag(event, { topic: type.topic, key })}
    >
      <span class="row" title={key ?? type.topic}>
        <span class={`clip name ${showsEnd ? "shows-end" : ""}`}>
          <bdi>{label}</bdi>
        </span>
        {key === undefined && <Marks type={type} />}
        {current?.tone === "problem" && <Icon name="wrong" />}
      </span>
      {hasSpark && current && <Spark summary={current} tint={tint} />}
      <span class="value clip">
        {match === undefined ? current?.text : ""}{" "}
        <span>{match ?? [current?.unit, isStale && "stale"].filter(Boolean).join(", ")}</span>
      </span>
    </div>
  );
}

function Marks({ type }: { readonly type: TreeType }): VNode {
  return (
    <>
      {type.isKept && <Icon name="kept" label="kept" />}
      {type.isRequest && <Icon name="ask" label="request" />}
      {type.isEncrypted && <Icon name="lock" label="encrypted" />}
      {type.isNew && <span class="new">new</span>}
    </>
  );
}

function Spark({ summary, tint }: { readonly summary: RowSummary; readonly tint: string }): VNode {
  const all = summary.spark ?? [];
  // A young type uses the whole width.
  const values = all.slice(all.findIndex((value) => value !== null));
  const numbers = values.filter((value) => value !== null);
  const [low, high] = [Math.min(...numbers), Math.max(...numbers)];
  let [path, x, y, isJoined] = ["", 0, 0, false];
  for (const [index, value] of values.entries()) {
    if (value !== null) {
      x = Math.round(values.length === 1 ? 530 : 10 + (index / (values.length - 1)) * 520) / 10;
      y =
        high === low
          ? 8
          : Math.round(140 - ((value / 2 - low / 2) / (high / 2 - low / 2)) * 120) / 10;
      path += isJoined ? (summary.isStep ? `H${x}V${y}` : `L${x} ${y}`) : `M${x} ${y}h0`;
    }
    isJoined = value !== null;
  }
  return (
    <svg class="spark" width="56" height="16" aria-hidden="true" style={{ color: `var(${tint})` }}>
      <path d={path} />
      {summary.tone === "stale" ? (
        <path d={`M${x + 2} ${y}H55`} stroke-dasharray="1 3" />
      ) : (
        <circle cx={x} cy={y} r="1.75" />
      )}
    </svg>
  );
}
