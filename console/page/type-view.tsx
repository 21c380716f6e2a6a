/** The heading and the tabs of the selected type. */
import type { VNode } from "preact";
import type { NamedField, TypeDetail } from "../../src/server/console/api.ts";
import { formatBytes, formatCount, formatRate } from "../../src/server/console/format.ts";
import { Tabs } from "./controls.tsx";
import { SpreadsheetButtons } from "./downloads.tsx";
import { Icon } from "./icon.tsx";
import { Boundary } from "./panels/boundary.tsx";
import { CodeTab } from "./panels/code-tab.tsx";
import { MessagesTab } from "./panels/messages-tab.tsx";
import { SchemaTab } from "./panels/schema-tab.tsx";
import { plottedFields } from "./values/plot-section.tsx";
import { ValuesTab } from "./values/values-tab.tsx";
import { select, view } from "./view.ts";

const contents = { values: ValuesTab, messages: MessagesTab, schema: SchemaTab, code: CodeTab };
const tabs = [
  ["values", "Values"],
  ["messages", "Messages"],
  ["schema", "Schema"],
  ["code", "Code"],
] as const;

export function TypeView({ detail }: { readonly detail: TypeDetail }): VNode {
  const [tab, key] = [view.tab.value, view.key.value];
  const { columns = columnsOfKey(detail), lines } = plottedFields.value;
  const Content = contents[tab];
  return (
    <div id="type">
      <div class="row">
        <h1 class="clip" title={detail.name}>
          {detail.name}
        </h1>
        {key !== undefined && (
          <button
            type="button"
            class="chip"
            aria-label={`Key ${key}: show all keys`}
            onClick={() => select(detail.topic)}
          >
            <span class="clip">{key}</span>
            <Icon name="close" />
          </button>
        )}
        {detail.messageCount > 0 && (
          <SpreadsheetButtons
            content={columns ? { columns } : { topic: detail.topic }}
            lines={lines}
          />
        )}
      </div>
      <div class="about row">
        <code class="clip" title={detail.topic}>
          {detail.topic}
        </code>
        {detail.kept && (
          <span class="row">
            <Icon name="kept" />
            {detail.kept.isDurable ? "kept durably" : "kept"}
            {detail.keyCount > 0 && `, ${formatCount(detail.keyCount, "key")}`}
          </span>
        )}
        {detail.answerTopic !== undefined && (
          <span class="row">
            <Icon name="ask" />
            request
          </span>
        )}
        {detail.readability === "encrypted" && (
          <span class="row">
            <Icon name="lock" />
            encrypted
          </span>
        )}
        <span class="roomy">{formatRate(detail.perSecond)} messages/s</span>
        {detail.messageCount > 0 && <span class="roomy">{formatBytes(detail.bytesEach)} each</span>}
      </div>
      <Tabs
        label="About this type"
        options={tabs}
        value={tab}
        onChange={(next) => (view.tab.value = next)}
      />
      <div
        id="tab-panel"
        role="tabpanel"
        aria-labelledby={`tab-${tab}`}
        data-tab={tab}
        tabIndex={0}
      >
        <Boundary subject={`${tab} ${detail.topic}`}>
          <Content key={detail.topic} detail={detail} />
        </Boundary>
      </div>
    </div>
  );
}

/** The fields of the selected key, where no plot chooses among them. Undefined for the whole table. */
function columnsOfKey({ topic, fields }: TypeDetail): readonly NamedField[] | undefined {
  const [key, by] = [view.key.value, view.by.value];
  if (key === undefined || fields.length === 0) return undefined;
  const paths = new Set([...(by === undefined ? [] : [by]), ...fields.map(({ path }) => path)]);
  return [...paths].map((field) => ({ topic, key, field, name: `${field || "value"} ${key}` }));
}
