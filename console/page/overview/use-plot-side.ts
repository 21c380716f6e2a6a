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
    if (last?.row.isConnected) scroller.scrollTop += topOf(last.row) - last.top;
  }, [hasPlot]);
  return ({ target }) => {
    const row = (target as Element).closest(".tile-row > label");
    if (row === null) return;
    toggled.current = { row, top: topOf(row) };
    // Only the render that follows may use this position, because the user may scroll afterwards.
    requestAnimationFrame(() => (toggled.current = undefined));
  };
}

function topOf(element: Element): number {
  return element.getBoundingClientRect().top;
}
