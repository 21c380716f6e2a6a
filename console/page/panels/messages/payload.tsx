/** Shows a payload: JSON with its differences, bytes in hexadecimal, or the start of a huge one. */
import type { ComponentChildren, VNode } from "preact";
import type { Content } from "../../../../src/server/console/api.ts";
import { clip, formatBytes } from "../../../../src/server/console/format.ts";
import { spaceBetween } from "../json-text.ts";
import { differenceOf, type MarkedToken } from "./difference.ts";

interface PayloadProps {
  readonly content: Content;
  readonly previousJson?: string | undefined;
  readonly isExpanded: boolean;
}

/** These keep a list of large messages cheap to draw. */
const collapsedLengthMax = 300;
const comparedLengthMax = 2000;
const tokensMax = { collapsed: 80, expanded: 4000 };

export function Payload({ content, previousJson, isExpanded }: PayloadProps): VNode {
  const size = formatBytes(content.byteCount);
  const clipped = (text: string): string => (isExpanded ? text : clip(text, collapsedLengthMax));
  if (content.kind === "bytes") {
    const { hex } = content;
    const rest = hex.length / 2 < content.byteCount ? " …" : "";
    return (
      <Noted note={`${content.why ?? "Encrypted"}, ${size}`}>
        {clipped(hex.replace(/..(?=.)/g, "$& ") + rest)}
      </Noted>
    );
  }
  if (content.kind === "huge") {
    const note =
      content.start === ""
        ? `${size}, compressed. Unpacked, it is too large to show.`
        : `${size} is too large to show. This is the beginning.`;
    return <Noted note={note}>{clipped(`${content.start}…`)}</Noted>;
  }
  if (!isExpanded && Math.max(content.json.length, previousJson?.length ?? 0) > comparedLengthMax) {
    return (
      <Noted note={`${size}. Expand it to see the differences.`}>{clipped(content.json)}</Noted>
    );
  }
  const { tokens, removed } = differenceOf(content.json, previousJson);
  const shown = tokens.slice(0, isExpanded ? tokensMax.expanded : tokensMax.collapsed);
  const removedText = `${removed.slice(0, 10).join(", ")}${removed.length > 10 ? ", …" : ""}`;
  return (
    <Noted note={removed.length > 0 ? `Removed: ${removedText || "the value"}` : undefined}>
      {shown.map((token, at) => [spaceBetween(shown[at - 1], token, isExpanded), marked(token)])}
      {shown.length < tokens.length && " …"}
    </Noted>
  );
}

/** Returns what "Copy" copies. */
export function textOf(content: Content): string {
  if (content.kind === "json") return content.json;
  return content.kind === "huge" ? content.start : content.hex;
}

function Noted(props: { note: string | undefined; children: ComponentChildren }): VNode {
  return (
    <div class="payload">
      <code>{props.children}</code>
      {props.note !== undefined && <p class="faint small">{props.note}</p>}
    </div>
  );
}

function marked({ text, kind, change, previous }: MarkedToken): ComponentChildren {
  if (change === undefined) return kind === "value" ? <span>{text}</span> : text;
  if (previous === undefined) return <ins title="New field">{text}</ins>;
  return (
    <>
      <del>{clip(previous, 40)}</del> <ins>{text}</ins>
    </>
  );
}
