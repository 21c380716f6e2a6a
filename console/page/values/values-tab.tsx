/** The last value of each key and their plot, or the reason why there is none. */
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Content, TypeDetail } from "../../../src/server/console/api.ts";
import { formatBytes, formatNumber } from "../../../src/server/console/format.ts";
import { liveMs, useQuery } from "../client.ts";
import { Empty } from "../controls.tsx";
import { indented } from "../panels/json-text.ts";
import { view } from "../view.ts";
import { Card } from "./card.tsx";
import { PlotSection } from "./plot-section.tsx";

interface Props {
  readonly detail: TypeDetail;
}

const [cardsFew, cardsMax] = [24, 100];

export function ValuesTab({ detail }: Props): VNode {
  const field = detail.fields.find(({ path }) => path === view.field.value) ?? detail.fields[0];
  return (
    <>
      <Cards detail={detail} />
      {field && detail.messageCount > 0 && <PlotSection detail={detail} field={field} />}
    </>
  );
}

function Cards({ detail }: Props): VNode | null {
  const [limit, setLimit] = useState(cardsFew);
  const [key, atMs] = [view.key.value, view.atMs.value];
  const field = detail.fields.slice(1).find(({ path }) => path === view.field.value);
  const input = {
    topic: detail.topic,
    atMs,
    limit,
    field: field?.path,
    by: view.by.value,
    ...(key === undefined ? {} : { key }),
  };
  const values = useQuery("values", input, limit === cardsFew ? liveMs : 5 * liveMs);
  // It holds the place of the cards, so that the plot does not jump.
  if (values === undefined) return <div class="no-value" />;
  const { entries, totalCount } = values;
  const latest = entries.toSorted((left, right) => right.timeMs - left.timeMs)[0];
  if (latest === undefined) return <NoValue detail={detail} />;
  const [hasPlot, isMany] = [detail.fields.length > 0, totalCount > 5];
  return (
    <>
      <div class="cards-row">
        <div
          class={`cards ${isMany ? "is-many" : ""} ${hasPlot && limit === cardsFew ? "is-folded" : ""}`}
          role="list"
          aria-label="Last values"
          tabIndex={entries.length > 4 ? 0 : undefined}
        >
          {entries.map((entry, index) => (
            <Card key={index} entry={entry} index={index} detail={detail} field={field} />
          ))}
        </div>
        {(hasPlot ? isMany : totalCount > cardsFew) && (
          <button
            type="button"
            class="link small"
            aria-expanded={limit === cardsMax}
            onClick={() => setLimit(limit === cardsFew ? cardsMax : cardsFew)}
          >
            {limit === cardsFew ? `All ${formatNumber(totalCount)}` : "Fewer"}
          </button>
        )}
      </div>
      {limit === cardsMax && totalCount > cardsMax && (
        <p class="faint small">
          {entries.length} of {formatNumber(totalCount)}. The tree lists the keys.
        </p>
      )}
      {(!hasPlot || (latest.content.kind === "bytes" && latest.content.hex !== "")) && (
        <Payload content={latest.content} detail={detail} />
      )}
    </>
  );
}

function NoValue({ detail }: Props): VNode {
  if (view.atMs.value !== undefined) {
    return <p class="no-value faint">No value is known for this moment.</p>;
  }
  if (detail.messageCount > 0) return <p class="no-value faint">There is no current value.</p>;
  return detail.answerTopic === undefined ? (
    <Empty icon="clock" title="No message yet">
      <p>No program has sent this type since the console started. Its first value appears here.</p>
    </Empty>
  ) : (
    <Empty icon="ask" title="No request yet">
      <p>A program handles requests of this type. Send one to see its reply.</p>
    </Empty>
  );
}

function Payload({ content, detail }: Props & { readonly content: Content }): VNode {
  if (content.kind === "json") {
    return (
      <div class="payload">
        <h2>Last message</h2>
        <pre class="listing">{indented(content.json)}</pre>
        <p class="faint small">This type has no number or state to plot.</p>
      </div>
    );
  }
  const [title, text] = explain(content, detail);
  const start =
    content.kind === "huge"
      ? content.start && `${content.start.slice(0, 400)}…`
      : content.hex.slice(0, 128).replaceAll(/(..)(?=.)/g, "$1 ");
  return (
    <Empty icon={detail.readability === "encrypted" ? "lock" : "warning"} title={title}>
      <p>{text}</p>
      {start !== "" && <pre class="listing">{start}</pre>}
    </Empty>
  );
}

function explain(
  content: Exclude<Content, { kind: "json" }>,
  detail: TypeDetail,
): [string, string] {
  if (content.kind === "huge") {
    return [
      "Too large to show",
      `The last message has ${formatBytes(content.byteCount)}${content.start === "" ? ", and is compressed." : ". It begins like this:"}`,
    ];
  }
  if (content.hex === "" && content.why !== undefined) return ["No content to show", content.why];
  switch (detail.readability) {
    case "encrypted":
      return ["Encrypted", "The console has no key. It sees only who sends, when, and how much."];
    case "no-schema":
      return [
        "No schema",
        `Decoding ${detail.codec} needs a schema, and no program has published one. These are the first bytes:`,
      ];
    case "unknown-codec":
      return [
        "Unknown codec",
        `The console cannot decode ${detail.codec}. These are the first bytes:`,
      ];
    case "json":
      return ["The last message cannot be decoded", content.why ?? ""];
  }
}
