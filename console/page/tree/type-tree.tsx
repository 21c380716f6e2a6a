/** All types by namespace, with their live values. */

import type { VirtualizerOptions } from "@tanstack/virtual-core";
import {
  defaultRangeExtractor,
  elementScroll,
  observeElementOffset,
  observeElementRect,
  Virtualizer,
} from "@tanstack/virtual-core";
import type { VNode } from "preact";
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { TypeDetail } from "../../../src/server/console/api.ts";
import { Empty } from "../controls.tsx";
import { Icon } from "../icon.tsx";
import { foundTypes } from "../network.ts";
import { compare, shownTopic } from "../selection.ts";
import { select, view } from "../view.ts";
import { flatten, levels, type Row, rowId } from "./rows.ts";
import { useSummaries } from "./summaries.ts";
import { TreeRow } from "./tree-row.tsx";

export function TypeTree({ keysOf }: { readonly keysOf: TypeDetail | undefined }): VNode {
  const scroller = useRef<HTMLDivElement>(null);
  const [closed, setClosed] = useState<ReadonlySet<string>>(new Set());
  const [activeId, setActiveId] = useState<string | undefined>(undefined);
  const found = foundTypes.value;
  const rows = useMemo(
    () => flatten(found ?? [], closed, keysOf),
    [found, closed, keysOf?.topic, JSON.stringify(keysOf?.keys)],
  );
  const selectedId = rowId(shownTopic.value ?? "", view.key.value);
  const selectedIndex = rows.findIndex(({ id }) => id === selectedId);
  const activeIndex =
    [
      rows.findIndex(({ id }) => id === activeId),
      selectedIndex,
      rows.findIndex(({ kind }) => kind === "type"),
    ].find((index) => index >= 0) ?? 0;
  const virtualizer = useVirtualizer(scroller, rows, activeIndex);
  const items = virtualizer.getVirtualItems();
  const summaries = useSummaries(items.flatMap(({ index }) => rows[index] ?? []));

  const revealedId = useRef("");
  useLayoutEffect(() => {
    if (selectedIndex < 0 || revealedId.current === selectedId) return;
    revealedId.current = selectedId;
    // The page's own choice must not move a user who is walking through the tree.
    if (view.topic.peek() === undefined && activeId !== undefined) return;
    setActiveId(undefined);
    virtualizer.scrollToIndex(selectedIndex);
  }, [selectedId, selectedIndex >= 0]);
  // A match must not hide in a closed namespace.
  useEffect(() => setClosed(new Set()), [view.search.value]);

  const setOpen = (row: Row, isOpen: boolean): void => {
    const others = [...closed].filter((id) => id !== row.id);
    setClosed(new Set(isOpen ? others : [...others, row.id]));
  };
  const activate = (row: Row): void => {
    setActiveId(row.id);
    setOpen(row, row.kind !== "group" || !row.isOpen);
    if (row.kind !== "group") select(row.type.topic, row.key);
  };
  const moveTo = (index: number): void => {
    const bounded = Math.max(0, Math.min(rows.length - 1, index));
    setActiveId(rows[bounded]?.id);
    virtualizer.scrollToIndex(bounded);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const row = rows[activeIndex];
    if (row === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    const by = {
      ArrowDown: 1,
      ArrowUp: -1,
      PageDown: 15,
      PageUp: -15,
      Home: -Infinity,
      End: Infinity,
    }[event.key];
    if (by !== undefined) moveTo(activeIndex + by);
    else if (event.key === "Enter" || event.key === " ") activate(row);
    else if (event.key === "ArrowRight" && row.isOpen === false) activate(row);
    else if (event.key === "ArrowRight" && row.isOpen) moveTo(activeIndex + 1);
    else if (event.key === "ArrowLeft" && row.isOpen) setOpen(row, false);
    else if (event.key === "ArrowLeft" && row.kind !== "group") {
      moveTo(
        rows.findLastIndex(
          ({ kind }, index) => index < activeIndex && levels[kind] < levels[row.kind],
        ),
      );
    } else if (event.key === "c" && row.kind !== "group")
      compare({ topic: row.type.topic, key: row.key });
    else return;
    event.preventDefault();
  };
  const onClick = ({ target }: MouseEvent): void => {
    const index =
      target instanceof Element
        ? target.closest("[data-index]")?.getAttribute("data-index")
        : undefined;
    const row = rows[Number(index ?? -1)];
    if (row !== undefined) activate(row);
  };
  const openFirst = (): void => {
    const first = rows.find(({ kind }) => kind === "type");
    if (first !== undefined) activate(first);
  };

  return (
    <section id="types" aria-label="Types">
      <Search onLeave={() => scroller.current?.focus()} onEnter={openFirst} />
      {found?.length === 0 && (
        <Empty icon="find" title="Nothing matches">
          <p>Search for a type, a key, a field or a program.</p>
        </Empty>
      )}
      <div
        ref={scroller}
        class="tree"
        role="tree"
        aria-label="Types"
        aria-description="Enter opens a type. C adds it to the plot."
        aria-activedescendant={items.length > 0 ? `row-${activeIndex}` : undefined}
        tabIndex={0}
        hidden={rows.length === 0}
        onKeyDown={onKeyDown}
        onClick={onClick}
      >
        <div style={{ height: `${virtualizer.getTotalSize()}px` }}>
          {items.map(({ index, start }) => {
            const row = rows[index];
            return (
              row && (
                <TreeRow
                  key={row.id}
                  row={row}
                  index={index}
                  top={start}
                  summary={summaries.get(row.id)}
                  isActive={index === activeIndex}
                  isSelected={index === selectedIndex}
                />
              )
            );
          })}
        </div>
      </div>
    </section>
  );
}

function Search(props: { readonly onLeave: () => void; readonly onEnter: () => void }): VNode {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const onSlash = (event: KeyboardEvent): void => {
      const isTyping = event.target instanceof Element && event.target.matches("input, textarea");
      if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey) return;
      event.preventDefault();
      if (input.current?.offsetParent === null) view.pane.value = "types";
      // After the render that shows the pane.
      queueMicrotask(() => {
        input.current?.focus();
        input.current?.select();
      });
    };
    addEventListener("keydown", onSlash);
    return () => removeEventListener("keydown", onSlash);
  }, []);
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === "ArrowDown") props.onLeave();
    else if (event.key === "Enter") props.onEnter();
    else if (event.key === "Escape") view.search.value = "";
    else return;
    event.preventDefault();
  };
  return (
    <label class="find row">
      <Icon name="find" />
      <input
        ref={input}
        aria-label="Search"
        aria-keyshortcuts="/"
        placeholder="Type, key, field or program"
        spellcheck={false}
        autocapitalize="off"
        maxLength={200}
        value={view.search.value}
        onInput={(event) => (view.search.value = event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      <kbd>/</kbd>
    </label>
  );
}

const phone = matchMedia("(max-width: 760px)");

/** Lays out the visible rows, and the active one, which assistive technology must find. */
function useVirtualizer(
  scroller: { readonly current: HTMLElement | null },
  rows: readonly Row[],
  activeIndex: number,
): Virtualizer<HTMLElement, HTMLElement> {
  const [, setRenderCount] = useState(0);
  const [isPhone, setPhone] = useState(phone.matches);
  useLayoutEffect(() => {
    const update = (): void => setPhone(phone.matches);
    phone.addEventListener("change", update);
    return () => phone.removeEventListener("change", update);
  }, []);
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
