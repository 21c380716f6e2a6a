/** Gives the plot a side of the screen on which it neither covers nor moves the ticked row. */
import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

/**
 * The plot opens below the cards, or above them if the row is in its way.
 * @param cards The element that scrolls.
 * @returns A listener that must see a row's `change` event before the row does.
 */
export function usePlotSide(
  cards: RefObject<HTMLElement | null>,
  hasPlot: boolean,
): (event: Event) => void {
  const toggled = useRef<{ row: Element; top: number } | undefined>(undefined);
  useLayoutEffect(() => {
    const [scroller, last] = [cards.current, toggled.current];
    toggled.current = undefined;
    if (scroller === null) return;
    const isCovered =
      last !== undefined &&
      last.row.getBoundingClientRect().bottom > scroller.getBoundingClientRect().bottom;
    scroller.dataset["plot"] = hasPlot && isCovered ? "above" : "below";
    if (!last?.row.isConnected) return;
    scroller.scrollTop += topOf(last.row) - last.top;
    // On a low screen, the plot takes more than half of the height.
    if (topOf(last.row) < topOf(scroller)) last.row.scrollIntoView({ block: "nearest" });
  }, [hasPlot]);
  useLayoutEffect(() => (cards.current ? keepFocusInView(cards.current) : undefined), []);
  return ({ target }) => {
    const row = (target as Element).closest(".tile-row > label");
    if (row === null) return;
    toggled.current = { row, top: topOf(row) };
    // Only the render that follows may use this position, because the user may scroll afterwards.
    requestAnimationFrame(() => (toggled.current = undefined));
  };
}

/** The plot grows with its lanes, and must not cover the row that has just added one. */
function keepFocusInView(scroller: HTMLElement): () => void {
  let lastHeight = scroller.clientHeight;
  const observer = new ResizeObserver(() => {
    const row = scroller.querySelector(".tile-row > label:focus-within");
    const offset = row === null ? -1 : topOf(row) - topOf(scroller);
    if (offset >= 0 && offset < lastHeight) row?.scrollIntoView({ block: "nearest" });
    lastHeight = scroller.clientHeight;
  });
  observer.observe(scroller);
  return () => observer.disconnect();
}

function topOf(element: Element): number {
  return element.getBoundingClientRect().top;
}
