/** The message that the user is editing, as a form or as JSON. */
import { useMemo, useState } from "preact/hooks";
import type { TypeDetail } from "../../../../src/server/console/api.ts";
import { indented, syntaxErrorOf } from "../json-text.ts";
import { type Shape, shapeOf } from "../schema/shape.ts";
import { type Draft, draftOf, jsonOf, type Problems } from "./draft.ts";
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
  /** Why the last change of mode was refused. */
  readonly refusal: string | undefined;
  readonly check: () => Promise<Problems>;
  readonly setKey: (key: string) => void;
  readonly edit: (editing: Editing) => void;
  readonly setMode: (mode: Editing["mode"]) => void;
}

/** @param earlier A message to start from, instead of the type's example. */
export function useMessage(detail: TypeDetail, earlier: Outgoing | undefined): Message {
  const { formSchema, example, exampleKey } = detail;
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

  const edit = (next: Editing): void => {
    setRefusal(undefined);
    setEdited({ editing: next, key });
  };
  return {
    editing,
    json,
    key,
    refusal,
    edit,
    setKey: (next) => setEdited({ editing, key: next }),
    hasForm: formShape !== undefined || editing.mode === "form",
    async check() {
      const all = new Map(await check(json, formSchema));
      for (const [pointer, problem] of problems) {
        // The field is left out of the JSON, which its parent need not report again.
        all.delete(pointer.slice(0, pointer.lastIndexOf("/")));
        all.set(pointer, problem);
      }
      return all;
    },
    setMode(mode) {
      if (mode === editing.mode) return;
      if (mode === "json") return edit({ mode, text: indented(json) });
      const draft = formShape && draftOf(formShape, json);
      if (formShape && draft) return edit({ mode, shape: formShape, draft });
      const what = syntaxErrorOf(json) === undefined ? "these fields or values" : "invalid JSON";
      setRefusal(`The form cannot hold ${what}.`);
    },
  };
}

// Checks values in a worker, with a timeout. What it cannot check is left to the server.

const startMsMax = 15_000;
const checkMsMax = 2_000;
const none: Problems = new Map();

let worker: Worker | undefined;
/** The last schema whose check has failed to finish. */
let slowSchema: string | undefined;
let previous: Promise<unknown> = Promise.resolve();

/** Never rejects. The checks finish in the order of their calls. */
function check(json: string, schema: string | undefined): Promise<Problems> {
  const result = previous.then(() => checkNow(json, schema)).catch(() => none);
  previous = result;
  return result;
}

function checkNow(json: string, schema: string | undefined): Problems | Promise<Problems> {
  const syntaxError = syntaxErrorOf(json);
  if (syntaxError !== undefined) return new Map([["", `This is not JSON: ${syntaxError}`]]);
  if (schema === undefined || schema === slowSchema) return none;
  const running = (worker ??= new Worker("validate-worker.js", { type: "module" }));
  return new Promise((resolve) => {
    const listening = new AbortController();
    const finish = (problems: Problems): void => {
      clearTimeout(timer);
      listening.abort();
      resolve(problems);
    };
    let hasStarted = false;
    const giveUp = (): void => {
      running.terminate();
      worker = undefined;
      // A worker that could not be loaded, as in an outage, says nothing about the schema.
      if (hasStarted) slowSchema = schema;
      finish(none);
    };
    let timer = setTimeout(giveUp, startMsMax);
    const onMessage = ({ data }: MessageEvent<Problems | "started">): void => {
      if (data !== "started") return finish(data);
      hasStarted = true;
      clearTimeout(timer);
      timer = setTimeout(giveUp, checkMsMax);
    };
    running.addEventListener("message", onMessage, { signal: listening.signal });
    running.addEventListener("error", giveUp, { signal: listening.signal });
    running.postMessage([json, schema]);
  });
}
