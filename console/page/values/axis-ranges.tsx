/** Limits the value axes, so that one outlier does not flatten a curve. */
import type { Signal } from "@preact/signals";
import type { VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { AxisLimits } from "../view.ts";
import type { Scene } from "./scene.ts";

interface Props {
  readonly scene: Scene | undefined;
  readonly limits: Signal<AxisLimits>;
}

const ends = [
  ["low", "Minimum"],
  ["high", "Maximum"],
] as const;

export function AxisRanges({ scene, limits }: Props): VNode | null {
  const lanes = [...(scene?.lanes ?? [])].filter(([, { isNumeric }]) => isNumeric);
  if (scene !== undefined && lanes.length === 0) return null;
  const isLimited = lanes.some(([scale]) => ends.some(([end]) => limits.value.get(scale)?.[end]));
  return (
    <details class="plot-ranges small">
      <summary class="faint">
        Axis range{isLimited && ": values beyond it are drawn at its edge"}
      </summary>
      {lanes.map(([scale, { title }]) => {
        const limit = limits.value.get(scale) ?? { low: "", high: "" };
        return (
          <div key={scale} class="row">
            {ends.map(([end, label]) => (
              <LimitInput
                key={end}
                label={label}
                title={title}
                value={limit[end]}
                onChange={(value) =>
                  (limits.value = new Map(limits.value).set(scale, { ...limit, [end]: value }))
                }
              />
            ))}
            <span class="clip">{title}</span>
            {Number.parseFloat(limit.low) >= Number.parseFloat(limit.high) && (
              <span class="wrong-ink" role="alert">
                The minimum must be below the maximum.
              </span>
            )}
          </div>
        );
      })}
    </details>
  );
}

interface InputProps {
  readonly label: string;
  readonly title: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
}

function LimitInput({ label, title, value, onChange }: InputProps): VNode {
  const element = useRef<HTMLInputElement>(null);
  // As a property, the value would replace what the user is typing whenever the plot moves.
  useLayoutEffect(() => {
    if (element.current !== null) element.current.value = value;
  }, [value]);
  return (
    <input
      ref={element}
      class="box"
      type="number"
      step="any"
      placeholder={label}
      aria-label={`${label} ${title}`.trim()}
      onChange={({ currentTarget }) => onChange(currentTarget.value)}
    />
  );
}
