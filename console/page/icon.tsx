import type { VNode } from "preact";

const ring = "M1.75 8a6.25 6.25 0 1 0 12.5 0 6.25 6.25 0 1 0-12.5 0";
const paths = {
  find: "M2.5 7a4.5 4.5 0 1 0 9 0 4.5 4.5 0 1 0-9 0m8 3.5 3 3",
  open: "m5 6.5 3 3 3-3",
  shut: "m6.5 5 3 3-3 3",
  save: "M8 2.5v8M5 7.5l3 3 3-3M3 13.5h10",
  kept: "M4.5 2.5h7v11L8 11l-3.5 2.5z",
  ask: "M3 5.5h10L10.5 3M13 10.5H3L5.5 13",
  lock: "M3.5 7h9v6.5h-9zM5.5 7V5a2.5 2.5 0 0 1 5 0v2",
  wrong: `${ring}M6 6l4 4m0-4-4 4`,
  ok: `${ring}M5.4 8.2l1.8 1.8 3.4-3.8`,
  clock: `${ring}M8 4.8V8l2.2 1.4`,
  why: `${ring}M6.2 6.4A1.8 1.8 0 1 1 8 8.3v.6M8 11.2v.1`,
  info: `${ring}M8 7.5V11M8 5v.1`,
  warning: "M8 2.2 14.3 13H1.7zM8 6.5V9m0 2v.1",
  theme: `${ring}M8 2v12M9.3 2.3v11.4M10.6 2.8v10.4M11.9 3.6v8.8M13.2 5v6`,
  pause: "M5.5 3.5v9m5-9v9",
  play: "M5 3.2v9.6L12.5 8z",
  record: `${ring}M6.3 8a1.7 1.7 0 1 0 3.4 0 1.7 1.7 0 1 0-3.4 0M7.4 8a.6.6 0 1 0 1.2 0 .6.6 0 1 0-1.2 0`,
  stop: "M4 4h8v8H4z",
  file: "M3.5 2h6l3 3v9h-9zM9 2v3.5h3.5",
  list: "M2.5 4h11M5.5 8h8m-8 4h8",
  plot: "m2 11.5 3.5-5L9 10l5-6",
  map: "M1.75 8a1.75 1.75 0 1 0 3.5 0 1.75 1.75 0 1 0-3.5 0m9-4a1.75 1.75 0 1 0 3.5 0 1.75 1.75 0 1 0-3.5 0m0 8a1.75 1.75 0 1 0 3.5 0 1.75 1.75 0 1 0-3.5 0M5.2 7.2l5.6-2.4M5.2 8.8l5.6 2.4",
  send: "M13.5 2.5 2.5 7 7 9l2 4.5zM7 9l2.5-2.5",
  copy: "M5.5 5.5h8v8h-8zM3 10.5h-.5v-8h8V3",
  key: "M2 10.75a3.25 3.25 0 1 0 6.5 0 3.25 3.25 0 1 0-6.5 0m5.6-2.35L13.5 2.5M11.5 4.5l2 2",
  calendar: "M2.5 3.5h11v10h-11zM2.5 6.75h11M5.5 2v2.5m5-2.5v2.5",
  plus: "M8 3.5v9M3.5 8h9",
  close: "m4.5 4.5 7 7m0-7-7 7",
} as const;

export type IconName = keyof typeof paths;

interface IconProps {
  readonly name: IconName;
  /** Without a label, the icon is decoration. */
  readonly label?: string;
  readonly class?: string;
}

export function Icon({ name, label, class: extra = "" }: IconProps): VNode {
  return (
    <svg
      class={`i ${extra}`}
      viewBox="0 0 16 16"
      role="img"
      aria-hidden={label === undefined}
      aria-label={label}
    >
      {label !== undefined && <title>{label}</title>}
      <path d={paths[name]} />
    </svg>
  );
}
