/** The message that the user is editing, as a form or as JSON. */
import { useMemo, useState } from "preact/hooks";
import type { TypeDetail } from "../../../../src/server/console/api.ts";
import { command } from "../../client.ts";
import { indented, syntaxErrorOf } from "../json-text.ts";
import { type Shape, shapeOf } from "../schema/shape.ts";
import { type Draft, draftOf, jsonOf, type Problems, problemTextsOf, sentenceOf } from "./draft.ts";
import type { Outgoing } from "./recent.tsx";

type Editing =
  | { readonly mode: "form"; readonly shape: Shape; readonly draft: Draft }
  | { readonly mode: "json"; readonly text: string };

/** Kept together, so that a value never gets the key of another. */
interface Content {
  readonly editing: Editing;
  readonly key: string;
}

interface Message {
  readonly editing: Editing;
  readonly json: string;
  /** The key of a kept value. */
  readonly key: string;
  /** Whether the schema allows a form. */
  readonly hasForm: boolean;
  /** Whether `json` lacks something that the user has typed into the form. */
  readonly hasUnreadable: boolean;
  /** Why the last change of mode was refused. */
  readonly refusal: string | undefined;
  readonly check: () => Promise<Problems>;
  readonly setKey: (key: string) => void;
  readonly edit: (editing: Editing) => void;
  readonly setMode: (mode: Editing["mode"]) => void;
}

/** @param earlier A message to start from, instead of the type's example. */
export function useMessage(detail: TypeDetail, earlier: Outgoing | undefined): Message {
  const { topic, formSchema, example, exampleKey } = detail;
  const shape = useMemo(() => shapeOf(formSchema ?? ""), [formSchema]);
  const formShape = shape?.kind === "other" ? undefined : shape;
  // The example follows the live value. Only the first is used, so the form never changes by itself.
  const initial = useMemo((): Content => {
    const [json, key = ""] = earlier ? [earlier.json, earlier.key] : [example, exampleKey];
    const draft = formShape && json !== undefined ? draftOf(formShape, json) : undefined;
    if (formShape && (draft || earlier === undefined)) {
      return { key, editing: { mode: "form", shape: formShape, draft: draft ?? new Map() } };
    }
    return { key, editing: { mode: "json", text: indented(json ?? "{}") } };
  }, [formShape]);
  const [edited, setEdited] = useState<Content | undefined>(undefined);
  const [refusal, setRefusal] = useState<string | undefined>(undefined);
  const { editing, key } = edited ?? initial;
  const { json, problems } =
    editing.mode === "form"
      ? jsonOf(editing.shape, editing.draft)
      : { json: editing.text, problems: new Map<string, string>() };
  const unreadable = [...problems].filter(
    ([pointer]) => editing.mode === "form" && editing.draft.get(pointer)?.trim(),
  );

  const edit = (next: Editing): void => {
    setRefusal(undefined);
    setEdited({ editing: next, key });
  };
  return {
    editing,
    json,
    key,
    hasUnreadable: unreadable.length > 0,
    refusal,
    edit,
    setKey: (next) => setEdited({ editing, key: next }),
    hasForm: formShape !== undefined || editing.mode === "form",
    // An unreadable field is left out of the JSON, so the server would call it missing.
    check: async () => new Map([...(await problemsOf(topic, json)), ...problems]),
    setMode(mode) {
      if (mode === editing.mode) return;
      if (unreadable.length > 0)
        return setRefusal(
          `Correct or clear the input first. ${problemTextsOf(unreadable).join(" ")}`,
        );
      if (mode === "json") return edit({ mode, text: indented(json) });
      const draft = formShape && draftOf(formShape, json);
      if (formShape && draft) return edit({ mode, shape: formShape, draft });
      const what = syntaxErrorOf(json) === undefined ? "these fields or values" : "invalid JSON";
      setRefusal(`The form cannot hold ${what}.`);
    },
  };
}

/** Never rejects: if the server gives no verdict, sending reports the reason. */
async function problemsOf(topic: string, json: string): Promise<Problems> {
  const syntaxError = syntaxErrorOf(json);
  if (syntaxError !== undefined) return new Map([["", `This is not JSON: ${syntaxError}`]]);
  const errors = await command("check", { topic, json }).catch(() => []);
  return new Map(errors.map(({ pointer, detail }) => [pointer, sentenceOf(detail)]));
}
