/** Changes one number of a durable value, and leaves its other fields as they are. */
import type { VNode } from "preact";
import { useId, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { OverviewRow } from "../../../src/server/console/api.ts";
import { CommandError, command, hurry } from "../client.ts";
import { RowOutcome, useAttempts, warningOf } from "../outcomes.tsx";
import { tokensOf } from "../panels/json-text.ts";
import { type Shape, shapeOf } from "../panels/schema/shape.ts";
import { pointerOf, problemTextsOf, readNumber, sentenceOf } from "../panels/send/draft.ts";
import { numberInputModeOf } from "../panels/send/fields.tsx";
import { comparedText } from "../view.ts";

interface Props {
  readonly row: OverviewRow;
  readonly json: string;
  readonly label: string;
}

export function NumberEditor({ row, json, label }: Props): VNode | null {
  const { topic, key, field, unit, durableSchema } = row;
  const [draft, setDraft] = useState<string | undefined>(undefined);
  const { isBusy, outcome, run, acknowledge } = useAttempts();
  const outcomeId = useId();
  const input = useRef<HTMLInputElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const isOpen = draft !== undefined;
  useLayoutEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, [isOpen]);
  const range = useMemo(
    () => (isOpen ? rangeAt(shapeOf(durableSchema ?? ""), pointerOfField(field)) : undefined),
    [isOpen, durableSchema, field],
  );
  const tokens = tokensOf(json);
  const token = tokens.find(({ kind, path }) => kind === "value" && path === field);
  if (token === undefined) return null;

  const cancel = (): void => {
    setDraft(undefined);
    acknowledge();
    button.current?.focus();
  };
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (isBusy) return;
    // After a refusal, the user corrects the number, and a phone must keep its keyboard.
    input.current?.focus();
    const typed = draft?.trim() ?? "";
    const change = {
      control: `change ${comparedText(row)}`,
      title: `Change ${label}${typed && ` to ${typed} ${unit ?? ""}`}`.trim(),
      doubt: "The value may not be saved.",
    };
    await run(change, async () => {
      const number = readNumber(typed);
      if (typeof number !== "string")
        return { kind: "failed", text: `Not saved. ${number.problem}` };
      try {
        const sent = await command("send", {
          topic,
          json: tokens.map((each) => (each === token ? number : each.text)).join(""),
          ...(key !== undefined && { key }),
          ...(durableSchema !== undefined && { schema: durableSchema }),
        });
        if (input.current?.form?.contains(document.activeElement)) button.current?.focus();
        setDraft(undefined);
        hurry("overview");
        return warningOf("Saved", sent.warnings);
      } catch (error) {
        if (!(error instanceof CommandError) || error.refusedFields.length === 0) throw error;
        return { kind: "failed", text: `Not saved. ${refusalOf(error, row)}` };
      }
    });
  };
  const action = isOpen ? "Cancel" : "Change";
  return (
    <>
      <button
        ref={button}
        type="button"
        class="button"
        aria-label={`${action} ${label}`}
        onClick={() => (isOpen ? cancel() : setDraft(token.text))}
      >
        {action}
      </button>
      {isOpen && (
        <form class="row" onSubmit={(event) => void save(event)}>
          <span class="box row">
            <input
              ref={input}
              aria-label={label}
              aria-invalid={outcome?.kind === "failed"}
              aria-describedby={outcome && outcomeId}
              inputMode={numberInputModeOf(range)}
              autocomplete="off"
              enterkeyhint="send"
              value={draft}
              onInput={(event) => setDraft(event.currentTarget.value)}
              onKeyDown={(event) => event.key === "Escape" && cancel()}
            />
            <span class="faint">{unit}</span>
          </span>
          <button type="submit" class="button go" aria-disabled={isBusy}>
            Save
          </button>
        </form>
      )}
      <RowOutcome id={outcomeId} outcome={outcome} hasForm={isOpen} />
    </>
  );
}

/** Names only the other fields, since the text stands below the row's own. */
function refusalOf({ refusedFields }: CommandError, { field, unit }: OverviewRow): string {
  const problems = refusedFields.map(({ pointer, detail }): [string, string] =>
    pointer === pointerOfField(field)
      ? ["", sentenceOf(detail, unit)]
      : [pointer, sentenceOf(detail)],
  );
  return problemTextsOf(problems).join(" ");
}

/** @param field Such as `cone.depth`. A dot within a name is doubled. */
function pointerOfField(field: string): string {
  const names = field.match(/(?:[^.]|\.\.)+/g) ?? [];
  return pointerOf(names.map((name) => name.replaceAll("..", ".")));
}

function rangeAt(shape: Shape | undefined, pointer: string): string | undefined {
  if (shape === undefined || pointerOf(shape.path) === pointer) return shape?.range;
  return shape.children.map((child) => rangeAt(child, pointer)).find(Boolean);
}
