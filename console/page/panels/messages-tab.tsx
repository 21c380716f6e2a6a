/** Lists the last messages of a type. */
import type { VNode } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { ListedMessage, TypeDetail } from "../../../src/server/console/api.ts";
import { formatClock, formatCount } from "../../../src/server/console/format.ts";
import { useQuery } from "../client.ts";
import { CopyButton, Empty } from "../controls.tsx";
import { Icon } from "../icon.tsx";
import { view } from "../view.ts";
import { Payload, textOf } from "./messages/payload.tsx";

const limit = 50;

export function MessagesTab({ detail }: { readonly detail: TypeDetail }): VNode | null {
  const [atMs, key] = [view.atMs.value, view.key.value];
  const input = { topic: detail.topic, atMs, limit, ...(key === undefined ? {} : { key }) };
  const latest = useQuery("messages", input, 300);
  // Nobody can read or click a row that keeps moving.
  const [isPointedAt, setPointedAt] = useState(false);
  const [hasFocus, setFocus] = useState(false);
  const [expandedId, setExpandedId] = useState<number | undefined>(undefined);
  const shown = useRef({ output: latest, key });
  const isInUse = isPointedAt || hasFocus || expandedId !== undefined;
  const isHeld = isInUse && atMs === undefined && shown.current.key === key;
  if (!isHeld) shown.current = { output: latest, key };
  const { output } = shown.current;

  if (output === undefined) return null;
  const { messages, droppedCount } = output;
  const isExpandedGone = expandedId !== undefined && !messages.some(({ id }) => id === expandedId);
  if (isExpandedGone) setExpandedId(undefined);
  if (messages.length === 0) {
    return (
      <Empty icon="list" title={atMs === undefined ? "No messages yet" : "No messages until then"}>
        {droppedCount > 0
          ? `The history has dropped ${formatCount(droppedCount, "older message")}.`
          : "The console shows the messages that it has received since it started."}
      </Empty>
    );
  }
  return (
    <div class="messages">
      <p class="row faint small messages-summary">
        <span>
          The last {formatCount(messages.length, "message")}
          {key !== undefined && ` of key ${key}`}
          {atMs !== undefined && ` until ${formatClock(atMs)}`}
          {droppedCount > 0 &&
            `; the history has dropped ${formatCount(droppedCount, "older one")}`}
        </span>
        {isHeld && <span class="push">Held while you read</span>}
      </p>
      <ol
        aria-label="Messages, newest first"
        onPointerMove={({ pointerType }) => setPointedAt(pointerType === "mouse")}
        onPointerLeave={() => setPointedAt(false)}
        onFocusIn={({ currentTarget }) => setFocus(currentTarget.matches(":has(:focus-visible)"))}
        onFocusOut={() => setFocus(false)}
      >
        {messages.map((message) => (
          <Message
            key={message.id}
            message={message}
            isExpanded={message.id === expandedId}
            onExpand={setExpandedId}
          />
        ))}
      </ol>
    </div>
  );
}

interface MessageProps {
  readonly message: ListedMessage;
  readonly isExpanded: boolean;
  readonly onExpand: (id: number | undefined) => void;
}

function Message({ message, isExpanded, onExpand }: MessageProps): VNode {
  const { id, timeMs, key, senderName, role, content, previousJson } = message;
  const time = formatClock(timeMs, "ms");
  const isWhole = content.kind === "json" || textOf(content).length / 2 >= content.byteCount;
  // Each poll brings new objects, but a message itself never changes.
  return useMemo(
    () => (
      <li class="message">
        <button
          type="button"
          class="row message-time"
          aria-expanded={isExpanded}
          onClick={() => onExpand(isExpanded ? undefined : id)}
        >
          <Icon name={isExpanded ? "open" : "shut"} />
          {time}
        </button>
        <span class="clip small message-origin" title={senderName}>
          {key !== undefined && <b>{key} </b>}
          {senderName}
          {role !== "message" && <i> {role}</i>}
        </span>
        <Payload content={content} previousJson={previousJson} isExpanded={isExpanded} />
        <CopyButton
          text={textOf(content)}
          label={isWhole ? "Copy" : "Copy start"}
          class="link small"
        />
      </li>
    ),
    [id, time, senderName, content.kind, previousJson, isExpanded],
  );
}
