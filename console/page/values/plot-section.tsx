/** The plot with its controls: field, split, compared fields and span. */
import { type Signal, signal } from "@preact/signals";
import type { VNode } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { DownloadRequest, Field, Plot, TypeDetail } from "../../../src/server/console/api.ts";
import { formatNumber, shorten } from "../../../src/server/console/format.ts";
import { Icon } from "../icon.tsx";
import { types } from "../network.ts";
import { compare, dragType, startDrag } from "../selection.ts";
import { useSize } from "../use-size.ts";
import { type Compared, comparedText, parseCompared, view } from "../view.ts";
import { AxisRanges } from "./axis-ranges.tsx";
import { Chart } from "./chart.tsx";
import { makeScene } from "./scene.ts";
import { RangeChip, SpanControls } from "./span-controls.tsx";
import { usePlots } from "./use-plots.ts";

interface Props {
  readonly detail: TypeDetail;
  readonly field: Field;
}

const fieldButtonsMax = 4;

/** The visible plot. It has `columns` if a download of readings takes these instead of the whole type. */
export const plottedFields: Signal<Pick<DownloadRequest, "columns" | "lines">> = signal({});

export function PlotSection({ detail, field }: Props): VNode {
  const [isOver, setOver] = useState(false);
  const onDragOver = (event: DragEvent): void => {
    if (!event.dataTransfer?.types.includes(dragType)) return;
    event.preventDefault();
    setOver(true);
  };
  const onDrop = (event: DragEvent): void => {
    event.preventDefault();
    setOver(false);
    const dropped = parseCompared(event.dataTransfer?.getData(dragType) ?? "");
    if (dropped !== undefined) compare(dropped);
  };
  return (
    <div
      class="plot-section"
      data-over={isOver}
      onDragOver={onDragOver}
      onDragLeave={() => setOver(false)}
      onDrop={onDrop}
    >
      <div class="plot-head row">
        <Fields detail={detail} field={field} />
        <span class="plot-hint faint small clip roomy">
          <span>{field.description ?? "Drag in the plot to zoom."}</span>
        </span>
        <CompareMenu detail={detail} field={field} />
        <SpanControls />
      </div>
      <Drawing detail={detail} field={field} />
    </div>
  );
}

function Fields({ detail: { topic, fields }, field }: Props): VNode {
  if (fields.length === 1) return <h2 class="clip">{field.path || "value"}</h2>;
  if (fields.length > fieldButtonsMax) {
    return (
      <select
        class="plot-menu is-title"
        aria-label="Field"
        value={field.path}
        onChange={(event) => (view.field.value = event.currentTarget.value)}
      >
        {fields.map(({ path }) => (
          <option key={path} value={path}>
            {shorten(path, 60)}
          </option>
        ))}
      </select>
    );
  }
  return (
    <div class="plot-fields row" role="group" aria-label="Field">
      {fields.map(({ path }) => (
        <button
          key={path}
          type="button"
          class="clip"
          aria-pressed={path === field.path}
          draggable
          onDragStart={(event) => startDrag(event, { topic, key: view.key.value, field: path })}
          onClick={() => (view.field.value = path)}
        >
          {path}
        </button>
      ))}
    </div>
  );
}

function CompareMenu({ detail, field }: Props): VNode {
  const [isUsed, setUsed] = useState(false);
  // There may be thousands, so they are listed only once the menu is used.
  const otherTypes = useMemo(
    () =>
      (isUsed ? (types.value ?? []) : [])
        .filter(({ topic, isEncrypted }) => topic !== detail.topic && !isEncrypted)
        .map(({ topic, name, namespace }) => (
          <option key={topic} value={comparedText({ topic })}>
            {shorten(`${name} (${namespace})`, 60)}
          </option>
        )),
    [types.value, isUsed],
  );
  const onChange = ({ currentTarget }: { currentTarget: HTMLSelectElement }): void => {
    const chosen = parseCompared(currentTarget.value);
    currentTarget.value = "";
    if (chosen !== undefined) compare(chosen);
  };
  return (
    <select
      id="compare"
      class="plot-menu push"
      aria-label="Compare with"
      onFocus={() => setUsed(true)}
      onPointerDown={() => setUsed(true)}
      onChange={onChange}
    >
      <option value="">Compare</option>
      {detail.fields
        .filter(({ path }) => path !== field.path)
        .map(({ path }) => (
          <option
            key={path}
            value={comparedText({ topic: detail.topic, key: view.key.value, field: path })}
          >
            {shorten(path, 60)}
          </option>
        ))}
      {otherTypes}
    </select>
  );
}

function Drawing({ detail, field }: Props): VNode {
  const element = useRef<HTMLDivElement>(null);
  const size = useSize(element);
  const compared = view.compared.value;
  const limits = view.limits.value;
  const sources = [{ topic: detail.topic, key: view.key.value, field: field.path }, ...compared];
  const plots = usePlots(sources, size.width, view.by.value);
  const nameOf = ({ topic, key, field: path }: Compared): string => {
    const type = types.value?.find((each) => each.topic === topic);
    return [topic === detail.topic && path ? "" : (type?.name ?? topic), path, key]
      .filter(Boolean)
      .join(" ");
  };
  const columns = sources.map((source, index) => {
    const plot = plots[index];
    const entityName = source.key === undefined ? undefined : plot?.lines[0]?.name;
    const path = source.field ?? plot?.field.path ?? "";
    const name = entityName && path === "value" ? entityName : nameOf({ ...source, field: path });
    return { ...source, field: path, name };
  });
  // Only the whole table has the text field that tells split lines apart.
  const isSelection =
    view.by.value === undefined && (view.key.value !== undefined || compared.length > 0);
  const lines = columns.map((column) => ({
    ...column,
    by: column.topic === detail.topic ? view.by.value : undefined,
  }));
  useLayoutEffect(() => {
    plottedFields.value = { lines, columns: isSelection ? columns : undefined };
    return () => void (plottedFields.value = {});
  }, [isSelection, JSON.stringify(lines)]);
  const [main] = plots;
  const scene = useMemo(() => {
    const others = compared.flatMap((each, index) => {
      const plot = plots[index + 1];
      return plot ? [{ name: nameOf(each), plot }] : [];
    });
    return main && size.width > 0 ? makeScene(main, others, detail, size, limits) : undefined;
  }, [
    compared,
    limits,
    size.width,
    size.height,
    detail.keys.join(),
    detail.kept === undefined,
    ...plots,
  ]);
  return (
    <>
      {main && <Split fields={main.splitFields} />}
      {compared.length > 0 && (
        <div class="plot-compared row">
          <span class="faint small">Dashed:</span>
          {compared.map((each, index) => (
            <button
              key={comparedText(each)}
              type="button"
              class="chip"
              aria-label={`Remove ${nameOf(each)}`}
              onClick={() => (view.compared.value = compared.filter((other) => other !== each))}
            >
              <span class="clip">
                {nameOf(each)}
                {plots[index + 1] === null && ": nothing to plot"}
              </span>
              <Icon name="close" />
            </button>
          ))}
        </div>
      )}
      <div ref={element} class="plot" style={{ "--least": `${scene?.heightMin ?? 0}px` }}>
        {scene && <Chart scene={scene} />}
        <RangeChip />
      </div>
      {main && <Thinning plots={[main]} />}
      <AxisRanges scene={scene} limits={view.limits} />
    </>
  );
}

/** A line whose text field varies may mix several things, such as two tanks. */
function Split({ fields }: { readonly fields: readonly string[] }): VNode | null {
  const by = view.by.value;
  const offered = fields.filter((path) => path !== by).slice(0, fieldButtonsMax);
  if (by === undefined && offered.length === 0) return null;
  return (
    <div class="plot-split row small">
      {by !== undefined && (
        <button type="button" class="chip" onClick={() => (view.by.value = undefined)}>
          <span class="clip">Split by {by}</span>
          <Icon name="close" label="Join the lines" />
        </button>
      )}
      {offered.length > 0 && (
        <span class="row">
          <Icon name="info" />
          {offered.length > 1
            ? "Several text fields vary"
            : `The field ${shorten(offered.join(), 30)} varies`}{" "}
          within a line.
        </span>
      )}
      {offered.map((path) => (
        <button key={path} type="button" class="link" onClick={() => (view.by.value = path)}>
          Split by {shorten(path, 30)}
        </button>
      ))}
    </div>
  );
}

export function Thinning({ plots }: { readonly plots: readonly Plot[] }): VNode | null {
  const notes = [...new Set(plots.flatMap(notesOf))];
  return notes.length === 0 ? null : <p class="plot-note faint small">{notes.join(" ")}</p>;
}

function notesOf(plot: Plot): string[] {
  const drawnCount = plot.lines.reduce((sum, { times }) => sum + times.length, 0);
  return [
    plot.lineCount > plot.lines.length &&
      `${plot.lines.length} of ${formatNumber(plot.lineCount)} lines. Select a key in the tree to see another.`,
    (plot.isThinned || plot.pointCount > 2 * drawnCount) &&
      "Lines show each interval's minimum and maximum.",
  ].filter((note) => note !== false);
}
