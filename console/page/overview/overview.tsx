/** The page for a wall or a phone: cards with the current values, and one plot of the ticked rows. */
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Overview, OverviewCard } from "../../../src/server/console/api.ts";
import { formatCount } from "../../../src/server/console/format.ts";
import { useQuery } from "../client.ts";
import { Empty } from "../controls.tsx";
import { Icon } from "../icon.tsx";
import { Boundary } from "../panels/boundary.tsx";
import { plotRowsMax, SharedPlot } from "../values/shared-plot.tsx";
import { comparedText, view } from "../view.ts";
import { Card } from "./card.tsx";
import { RemoveDialog } from "./remove-dialog.tsx";
import { onlyProblems, problemCardCount } from "./state.ts";
import { usePlotSide } from "./use-plot-side.ts";

const [cardsStep, cardsMax] = [24, 480];
/** Fewer cards need no search. */
const searchCardsMin = 13;

export function OverviewPage(): VNode {
  const [limit, setLimit] = useState(cardsStep);
  const search = view.filter.value.slice(0, 1_000);
  const selected = view.ticked.value
    .slice(0, plotRowsMax)
    .map(({ topic, key }) => ({ topic, key }));
  const query = { search, limit, selected, onlyProblems: onlyProblems.value };
  const overview = useQuery("overview", query, 1_000);
  useEffect(() => {
    document.title = "Overview · plexo console";
    problemCardCount.value = overview?.problemCount ?? 0;
    if (overview?.problemCount === 0) onlyProblems.value = false;
  }, [overview?.problemCount]);
  // The search stays once it has appeared, so that it cannot vanish while the user types.
  const [hasSearch, setHasSearch] = useState(false);
  const { cards = [], foundCount = 0 } = overview ?? {};
  const isLarge =
    foundCount >= searchCardsMin || cards.some((each) => each.rowCount > each.rows.length);
  if (!hasSearch && (isLarge || search !== "")) setHasSearch(true);
  // The dialog is not a part of its card, so that an error stays visible if the card goes.
  const [removing, setRemoving] = useState<OverviewCard | undefined>(undefined);
  const main = useRef<HTMLElement>(null);
  const closeDialog = (isRemoved: boolean): void => {
    setRemoving(undefined);
    // The browser returns the focus to the card's button, which may be gone, or about to go.
    if (isRemoved || !document.activeElement?.closest(".tiles"))
      main.current?.focus({ preventScroll: true });
  };
  const scroller = useRef<HTMLDivElement>(null);
  const hasPlot = overview !== undefined && selected.length > 0;
  const noteTick = usePlotSide(scroller, hasPlot);
  // A browser scrolls only around the focus, and `main` itself does not scroll.
  const passToCards = ({ target }: KeyboardEvent): void => {
    if (target === main.current) scroller.current?.focus({ preventScroll: true });
  };
  return (
    <main ref={main} class="overview" tabIndex={-1} onKeyDown={passToCards}>
      <h1 class="unseen">Overview</h1>
      <div ref={scroller} class="overview-cards" tabIndex={-1} onChangeCapture={noteTick}>
        {hasSearch && (
          <label class="box row overview-search">
            <Icon name="find" class="faint" />
            <input
              type="search"
              aria-label="Find a device or value"
              placeholder="Find a device or value"
              value={search}
              onInput={(event) => (view.filter.value = event.currentTarget.value)}
            />
          </label>
        )}
        {overview && foundCount === 0 && (
          <Empty icon="kept" title={search === "" ? "No current values" : "Nothing matches"}>
            <p>Devices and kept values appear here. All other messages are under Types.</p>
          </Empty>
        )}
        <div class="tiles">
          {cards.map((card) => (
            <Card key={card.id} card={card} onRemove={() => setRemoving(card)} />
          ))}
        </div>
        {removing && <RemoveDialog card={removing} onClose={closeDialog} />}
        {foundCount > cards.length && (
          <p class="row overview-note">
            {cards.length} of {formatCount(foundCount, "card")}
            {limit < cardsMax && (
              <button type="button" class="button" onClick={() => setLimit(limit + cardsStep)}>
                Show more
              </button>
            )}
          </p>
        )}
        {foundCount > 0 && (
          <p class="row overview-note">Tick values to plot and download them together.</p>
        )}
      </div>
      {hasPlot && <Selection named={overview.selected} />}
    </main>
  );
}

function Selection({ named }: { readonly named: Overview["selected"] }): VNode {
  const rows = view.ticked.value.slice(0, plotRowsMax).map((row) => {
    const { topic, key, field = "" } = row;
    // A row whose device has gone still has its history.
    const { name = `${key ?? topic} ${field}` } =
      named.find((each) => comparedText(each) === comparedText(row)) ?? {};
    return { topic, ...(key !== undefined && { key }), field, name };
  });
  return (
    <div id="selection" class="tile">
      <Boundary>
        <SharedPlot rows={rows} />
      </Boundary>
    </div>
  );
}

/** For the header. On a phone, the problems may be several screens away. */
export function OverviewShortcuts(): VNode | null {
  if (problemCardCount.value === 0) return null;
  return (
    <button
      type="button"
      id="problems"
      class="row"
      title="Show only the problems"
      aria-label={formatCount(problemCardCount.value, "problem")}
      aria-pressed={onlyProblems.value}
      onClick={() => (onlyProblems.value = !onlyProblems.value)}
    >
      <Icon name="warning" />
      {problemCardCount.value}{" "}
      <span class="roomy">{problemCardCount.value === 1 ? "problem" : "problems"}</span>
    </button>
  );
}
