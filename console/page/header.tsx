import type { VNode } from "preact";
import { capitalize, formatNumber } from "../../src/server/console/format.ts";
import { command, connection } from "./client.ts";
import { download } from "./controls.tsx";
import { failureReasonOf } from "./failure-reason.ts";
import { Icon } from "./icon.tsx";
import { status } from "./network.ts";
import { actionError } from "./notices.tsx";
import { OverviewShortcuts } from "./overview/overview.tsx";
import { RecordButton } from "./record-button.tsx";
import { shownPage } from "./selection.ts";
import { switchTheme, theme } from "./theme.ts";
import { pages, view } from "./view.ts";

export function Header(): VNode {
  const themeLabel = `Switch to the ${theme.value === "dark" ? "light" : "dark"} theme`;
  return (
    <header class="top row">
      <div class="brand row">
        <svg width="22" height="22" viewBox="0 0 22 22" aria-hidden="true">
          <path d="M5 15 11 5l6 11z" fill="none" stroke="currentColor" stroke-width="1.5" />
          <g fill="currentColor">
            <circle cx="5" cy="15" r="3" />
            <circle cx="11" cy="5" r="2.3" />
            <circle cx="17" cy="16" r="2.3" />
          </g>
        </svg>
        <span>plexo</span>
      </div>
      <Pages />
      {shownPage.value === "overview" ? (
        <>
          <span class="push" />
          <OverviewShortcuts />
        </>
      ) : (
        <>
          <Places />
          <Totals />
          <span class="push" />
          <RecordButton />
          <TypesButton />
        </>
      )}
      <button
        type="button"
        id="theme"
        class="button square"
        aria-label={themeLabel}
        title={themeLabel}
        onClick={switchTheme}
      >
        <Icon name="theme" />
      </button>
    </header>
  );
}

function Pages(): VNode | null {
  if (!status.value?.typeCount) return null;
  return (
    <nav class="pages row" aria-label="Pages">
      {pages.map((page) => (
        <button
          key={page}
          type="button"
          aria-current={page === shownPage.value && "page"}
          onClick={() => (view.page.value = page)}
        >
          {capitalize(page)}
        </button>
      ))}
    </nav>
  );
}

function Places(): VNode | null {
  if (status.value === undefined) return null;
  const { places, troubles, readOnlyReason, isRecording, thinning } = status.value;
  const isWell = troubles.length === 0 && connection.value === "open";
  const sign = isRecording ? <Icon name="file" class="faint" /> : <span class="dot" />;
  const first = places[0] ?? "";
  return (
    <>
      <button type="button" class="button places" popovertarget="places" title="Connections">
        {isWell ? sign : <Icon name="warning" label="Failing" class="wrong-ink" />}
        <code class="clip">{/^[\w+]+:\/\//.exec(first)?.[0] ?? first}</code>
        {places.length > 1 && <span class="faint small">+{places.length - 1}</span>}
        <Icon name="open" class="faint" />
      </button>
      <div id="places" popover="auto">
        <b>{isRecording ? "The console shows a recording" : "The console observes"}</b>
        {places.map((place) => (
          <code key={place}>{place}</code>
        ))}
        <Totals />
        {thinning.length > 0 && <p class="faint small">{thinning.join(" ")}</p>}
        {readOnlyReason !== undefined && <p class="faint small">{readOnlyReason}</p>}
        <a class="link small" href="licenses.txt" target="_blank" rel="noreferrer">
          Licenses of this page's libraries
        </a>
      </div>
    </>
  );
}

function Totals(): VNode | null {
  if (status.value === undefined) return null;
  const { programCount, silentCount, typeCount, perSecond, unloggedCount = 0 } = status.value;
  const lostCount = status.value.lostCount + unloggedCount;
  return (
    <div class="totals row">
      <span>
        <b>{formatNumber(programCount)}</b> {programCount === 1 ? "program" : "programs"}
        {silentCount > 0 && (
          <>
            , <b>{formatNumber(silentCount)}</b> silent
          </>
        )}
      </span>
      <span>
        <b>{formatNumber(typeCount)}</b> {typeCount === 1 ? "type" : "types"}
      </span>
      <span>
        <b>
          {formatNumber(perSecond < 10 ? Number(perSecond.toPrecision(2)) : Math.round(perSecond))}
        </b>{" "}
        messages/s
      </span>
      <span>
        <b class={lostCount > 0 ? "wrong-ink" : ""}>{formatNumber(lostCount)}</b> lost
      </span>
    </div>
  );
}

function TypesButton(): VNode | null {
  if (!status.value?.typeCount) return null;
  const save = (): void => {
    command("code", {}).then(
      (code) => download("types.ts", code),
      (error: unknown) => (actionError.value = `Cannot write types.ts: ${failureReasonOf(error)}`),
    );
  };
  return (
    <button
      type="button"
      id="save-types"
      aria-label="Download types.ts"
      class="button"
      title="Download all types as a TypeScript module"
      onClick={save}
    >
      <Icon name="save" />
      <span class="roomy">types.ts</span>
    </button>
  );
}
