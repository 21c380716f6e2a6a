import {
  defaultRangeExtractor,
  elementScroll,
  observeElementOffset,
  observeElementRect,
  Virtualizer,
  type VirtualizerOptions,
} from "@tanstack/virtual-core";
import { useCallback, useLayoutEffect, useState } from "preact/hooks";
import type { Row } from "./rows.ts";

const phone = matchMedia("(max-width: 760px)");

/** Lays out the visible rows, and the active one, which assistive technology must find. */
export function useVirtualizer(
  scroller: { readonly current: HTMLElement | null },
  rows: readonly Row[],
  activeIndex: number,
): Virtualizer<HTMLElement, HTMLElement> {
  const [, setRenderCount] = useState(0);
  const isPhone = phone.matches;
  const options: VirtualizerOptions<HTMLElement, HTMLElement> = {
    count: rows.length,
    overscan: 4,
    getScrollElement: () => scroller.current,
    // A new function makes the virtualizer ask for the sizes again.
    getItemKey: useCallback((index: number) => rows[index]?.id ?? index, [rows, isPhone]),
    estimateSize: (index) => (isPhone ? 44 : rows[index]?.kind === "group" ? 36 : 28),
    rangeExtractor: useCallback<typeof defaultRangeExtractor>(
      (range) => {
        const indexes = new Set(defaultRangeExtractor(range));
        if (activeIndex < range.count) indexes.add(activeIndex);
        return [...indexes].sort((left, right) => left - right);
      },
      [activeIndex],
    ),
    observeElementRect,
    observeElementOffset,
    scrollToFn: elementScroll,
    onChange: () => setRenderCount((count) => count + 1),
  };
  const [virtualizer] = useState(() => new Virtualizer(options));
  virtualizer.setOptions(options);
  // oxlint-disable-next-line no-underscore-dangle -- These two are the library's interface for adapters.
  useLayoutEffect(() => virtualizer._didMount(), []);
  // oxlint-disable-next-line no-underscore-dangle
  useLayoutEffect(() => virtualizer._willUpdate());
  return virtualizer;
}
