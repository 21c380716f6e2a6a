/** Controls that all parts of the page share. */
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Icon, type IconName } from "./icon.tsx";

interface ChoiceProps<T extends string> {
  readonly label: string;
  /** Pairs of a value and its text. */
  readonly options: readonly (readonly [T, string])[];
  readonly value: T | undefined;
  readonly onChange: (value: T) => void;
  readonly class?: string;
}

/** A segmented control. */
export function Choice<T extends string>(props: ChoiceProps<T>): VNode {
  return (
    <div class={`choice ${props.class ?? ""}`} role="group" aria-label={props.label}>
      {props.options.map(([value, text]) => (
        <button
          key={value}
          type="button"
          aria-pressed={value === props.value}
          onClick={() => props.onChange(value)}
        >
          {text}
        </button>
      ))}
    </div>
  );
}

/** The tab of a value has the id `tab-VALUE`, and controls the element `tab-panel`. */
export function Tabs<T extends string>({ label, options, value, onChange }: ChoiceProps<T>): VNode {
  const onKeyDown = (event: KeyboardEvent): void => {
    const index = options.findIndex(([option]) => option === value);
    const target = { ArrowLeft: index - 1, ArrowRight: index + 1, Home: 0, End: -1 }[event.key];
    const next = target === undefined ? undefined : options.at(target % options.length);
    if (next === undefined) return;
    event.preventDefault();
    onChange(next[0]);
    document.getElementById(`tab-${next[0]}`)?.focus();
  };
  return (
    <div class="tabs row" role="tablist" aria-label={label} onKeyDown={onKeyDown}>
      {options.map(([option, text]) => (
        <button
          key={option}
          id={`tab-${option}`}
          type="button"
          role="tab"
          aria-selected={option === value}
          aria-controls="tab-panel"
          tabIndex={option === value ? 0 : -1}
          onClick={() => onChange(option)}
        >
          {text}
        </button>
      ))}
    </div>
  );
}

interface CopyProps {
  readonly text: string;
  readonly label?: string;
  readonly class?: string;
}

export function CopyButton({ text, label = "Copy", class: look = "button" }: CopyProps): VNode {
  const [outcome, setOutcome] = useState<string | undefined>(undefined);
  useEffect(() => {
    const timer = setTimeout(() => setOutcome(undefined), 1500);
    return () => clearTimeout(timer);
  }, [outcome]);
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      setOutcome("Copied");
    } catch {
      // Plain HTTP beyond loopback has no clipboard API.
      if (copyBySelection(text)) setOutcome("Copied");
      else prompt("Copy this text:", text);
    }
  };
  return (
    <button type="button" class={look} aria-live="polite" onClick={() => void copy()}>
      {outcome ?? label}
    </button>
  );
}

/** Returns false if the browser refuses. */
function copyBySelection(text: string): boolean {
  const focused = document.activeElement;
  const field = document.createElement("textarea");
  // A read-only field opens no on-screen keyboard.
  Object.assign(field, {
    value: text,
    readOnly: true,
    style: "position: fixed; top: 0; opacity: 0",
  });
  document.body.append(field);
  field.focus({ preventScroll: true });
  field.setSelectionRange(0, text.length);
  // oxlint-disable-next-line typescript/no-deprecated -- Nothing else copies on plain HTTP.
  const isCopied = document.execCommand("copy");
  field.remove();
  if (focused instanceof HTMLElement) focused.focus({ preventScroll: true });
  return isCopied;
}

interface EmptyProps {
  readonly icon: IconName;
  readonly title: string;
  readonly children?: ComponentChildren;
}

/** Says why there is nothing to show. */
export function Empty({ icon, title, children }: EmptyProps): VNode {
  return (
    <div class="empty">
      <Icon name={icon} />
      <b>{title}</b>
      {children}
    </div>
  );
}

export function download(fileName: string, content: string | Blob): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  link.download = fileName;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
