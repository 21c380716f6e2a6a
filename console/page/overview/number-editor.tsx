/** Changes one number of a durable value, and leaves its other fields as they are. */
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { OverviewRow } from "../../../src/server/console/api.ts";
import { command, hurry } from "../client.ts";
import { tokensOf } from "../panels/json-text.ts";

interface Props {
  readonly row: OverviewRow;
  readonly json: string;
  readonly label: string;
}

export function NumberEditor({
  row: { topic, key, field, unit, durableSchema },
  json,
  label,
}: Props): VNode | null {
  const [draft, setDraft] = useState<string | undefined>(undefined);
  const [problem, setProblem] = useState<string | undefined>(undefined);
  const [isSaving, setSaving] = useState(false);
  const input = useRef<HTMLInputElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const isOpen = draft !== undefined;
  useLayoutEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, [isOpen]);
  const tokens = tokensOf(json);
  const token = tokens.find(({ kind, path }) => kind === "value" && path === field);
  if (token === undefined) return null;

  const close = (warning?: string): void => {
    setDraft(undefined);
    setProblem(warning);
    button.current?.focus();
  };
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    const number = numberOf(draft ?? "");
    if (number === undefined) return setProblem("Enter a number, such as 9.5 or 1200.");
    const changed = tokens.map((each) => (each === token ? number : each.text)).join("");
    setSaving(true);
    try {
      const sent = await command("send", {
        topic,
        json: changed,
        ...(key !== undefined && { key }),
        ...(durableSchema !== undefined && { schema: durableSchema }),
      });
      close(sent.warnings?.join("; "));
      hurry("overview");
    } catch (error) {
      setProblem(error instanceof Error ? error.message : String(error));
    }
    setSaving(false);
  };
  const action = isOpen ? "Cancel" : "Change";
  return (
    <>
      <button
        ref={button}
        type="button"
        class="button"
        aria-label={`${action} ${label}`}
        onClick={() => (isOpen ? close() : setDraft(token.text))}
      >
        {action}
      </button>
      {isOpen && (
        <form class="row" onSubmit={(event) => void save(event)}>
          <span class="box row">
            <input
              ref={input}
              aria-label={label}
              enterkeyhint="send"
              value={draft}
              onInput={(event) => setDraft(event.currentTarget.value)}
              onKeyDown={(event) => event.key === "Escape" && close()}
            />
            <span class="faint">{unit}</span>
          </span>
          <button type="submit" class="button go" disabled={isSaving}>
            Save
          </button>
        </form>
      )}
      {problem !== undefined && (
        <p class="tile-warning" role="alert">
          {problem}
        </p>
      )}
    </>
  );
}

/** Returns JSON. A decimal comma is accepted, except in `1,200`, which is ambiguous. */
function numberOf(draft: string): string | undefined {
  const text = draft.trim().replace(/,(?!\d{3}$)/, ".");
  return /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d{1,2})?$/i.test(text) ? text : undefined;
}
