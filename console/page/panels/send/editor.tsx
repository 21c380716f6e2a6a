/** Edits one message of a type, and sends it. */
import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { TypeDetail } from "../../../../src/server/console/api.ts";
import { Choice, CopyButton } from "../../controls.tsx";
import { Icon } from "../../icon.tsx";
import { status } from "../../network.ts";
import { syntaxErrorOf } from "../json-text.ts";
import { listOf } from "../why/cards.ts";
import { commandOf } from "./command.ts";
import { type Problems, problemTextsOf } from "./draft.ts";
import { Fields, pointersOf } from "./fields.tsx";
import { type Outgoing, reportUnsent, submit } from "./recent.tsx";
import { useMessage } from "./use-message.ts";

interface EditorProps {
  readonly detail: TypeDetail;
  readonly earlier: Outgoing | undefined;
  /** Why this type cannot be sent. */
  readonly obstacle: string | undefined;
}

const modes = [
  ["form", "Form"],
  ["json", "JSON"],
] as const;
const none: Problems = new Map();
/** The server checks the value after this pause in typing. */
const checkDelayMs = 150;

export function Editor({ detail, earlier, obstacle }: EditorProps): VNode {
  const { topic, name, codec, kept, answerTopic, formSchema } = detail;
  const message = useMessage(detail, earlier);
  const { editing, json, key, setKey } = message;
  const [found, setFound] = useState(none);
  const [refusedCount, setRefusedCount] = useState(0);
  const [hasTried, setTried] = useState(false);
  const [touched, setTouched] = useState<ReadonlySet<string>>(new Set());
  const [isBusy, setBusy] = useState(false);
  // State changes only with the next render, which a second click can precede.
  const isSending = useRef(false);
  const element = useRef<HTMLDivElement>(null);
  const isRequest = answerTopic !== undefined;
  const needsKey = !isRequest && kept?.hasKeys === true && kept.keyField === undefined;

  // A schema's patterns are another program's code, so nothing is checked before the user acts.
  const isChecked = hasTried || touched.size > 0;
  useLayoutEffect(() => {
    if (!isChecked) return undefined;
    let isCurrent = true;
    const timer = setTimeout(() => {
      void message.check().then((checked) => isCurrent && setFound(checked));
    }, checkDelayMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [editing, isChecked, formSchema]);
  useLayoutEffect(() => {
    const first = ".invalid :is(input, select, textarea, button)";
    if (refusedCount > 0) element.current?.querySelector<HTMLElement>(first)?.focus();
  }, [refusedCount]);
  const problems = hasTried ? found : new Map([...found].filter(([at]) => touched.has(at)));
  const shownAtFields = editing.mode === "form" ? pointersOf(editing.shape) : [];
  const otherProblems = problemTextsOf([...problems].filter(([at]) => !shownAtFields.includes(at)));

  const send = async (): Promise<void> => {
    if (obstacle !== undefined || isSending.current) return;
    isSending.current = true;
    setTried(true);
    setBusy(true);
    const checked = await message.check();
    setFound(checked);
    const outgoing = { topic, name, json, isRequest, key: needsKey ? key : undefined };
    if (checked.size === 0) await submit(outgoing);
    else if (element.current?.offsetParent) setRefusedCount((count) => count + 1);
    // The user has left the form during the check.
    else await reportUnsent(outgoing, problemTextsOf(checked).join(" "));
    isSending.current = false;
    setBusy(false);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== "Enter" || event.isComposing) return;
    if (!(event.ctrlKey || event.metaKey || event.target instanceof HTMLInputElement)) return;
    event.preventDefault();
    if (!event.repeat) void send();
  };
  const touch = ({ target }: FocusEvent): void => {
    const pointer = target instanceof Element ? target.getAttribute("name") : null;
    if (pointer !== null) setTouched(new Set([...touched, pointer]));
  };

  const places = status.value?.urls ?? [];
  return (
    <div ref={element} class="editor" onKeyDown={onKeyDown} onFocusOut={touch}>
      {message.hasForm && (
        <Choice
          label="Editor"
          class="editor-mode"
          options={modes}
          value={editing.mode}
          onChange={message.setMode}
        />
      )}
      <fieldset class="form" aria-label="Message">
        {needsKey && (
          <label class="entry">
            <span class="row entry-heading">Key of the kept value</span>
            <input
              class="box"
              value={key}
              onInput={({ currentTarget }) => setKey(currentTarget.value)}
            />
          </label>
        )}
        {editing.mode === "form" ? (
          <Fields
            shape={editing.shape}
            draft={editing.draft}
            problems={problems}
            onChange={(pointer, text) => {
              // A problem that vanished only after the check would move the button during a click.
              setFound(new Map([...found].filter(([at]) => at !== pointer && at !== "")));
              message.edit({ ...editing, draft: new Map(editing.draft).set(pointer, text) });
            }}
          />
        ) : (
          <div class={`entry ${problems.size > 0 ? "invalid" : ""}`}>
            <textarea
              class="box"
              name=""
              aria-label="JSON"
              aria-invalid={problems.size > 0}
              aria-describedby="send-problems"
              rows={6}
              spellcheck={false}
              value={editing.text}
              onInput={({ currentTarget }) => {
                setFound(none);
                message.edit({ mode: "json", text: currentTarget.value });
              }}
            />
          </div>
        )}
      </fieldset>
      <div id="send-problems" role="alert">
        {[message.refusal ?? [], otherProblems.slice(0, 5)].flat().map((problem) => (
          <p class="problem">{problem}</p>
        ))}
      </div>
      <div class="row send-actions">
        <button
          type="button"
          class="button go"
          disabled={obstacle !== undefined}
          aria-disabled={isBusy}
          aria-describedby="send-note"
          aria-keyshortcuts="Control+Enter Meta+Enter"
          // The second click of a double click has the detail 2.
          onClick={({ detail: clickCount }) => clickCount <= 1 && void send()}
          onKeyDown={(event) => event.repeat && event.key === "Enter" && event.preventDefault()}
        >
          <Icon name={isRequest ? "ask" : "send"} />
          {isRequest ? "Ask" : "Send"}
        </button>
        {obstacle === undefined && <kbd>Ctrl Enter</kbd>}
        {/* `plexo send` neither keeps a value nor sends its key, so it would do something else. */}
        {(isRequest || kept === undefined) &&
          !message.hasUnreadable &&
          syntaxErrorOf(json) === undefined && (
            <CopyButton
              label="Copy as command"
              class="faint small push"
              text={commandOf({ verb: isRequest ? "ask" : "send", topic, codec, json, places })}
            />
          )}
      </div>
      <p id="send-note" class="faint small send-note">
        {obstacle ?? audienceOf(detail)}
      </p>
    </div>
  );
}

function audienceOf({ answerTopic, responders, receivers, kept }: TypeDetail): ComponentChildren {
  const names = answerTopic === undefined ? receivers : responders;
  if (names.length === 0) {
    return answerTopic === undefined
      ? "No program subscribes to it."
      : "No program handles it now.";
  }
  return (
    <>
      Goes to {answerTopic !== undefined && names.length > 1 && "one of "}
      <b>{listOf(names)}</b>.
      {kept?.isDurable &&
        " The value is durable: plexo serve stores it, and a console without a store refuses it."}
      {kept?.isDurable === false &&
        " The value is kept only as long as this console runs, and until another program replaces it."}
    </>
  );
}
