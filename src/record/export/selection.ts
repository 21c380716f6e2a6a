/** The one table of an export with `columns`: selected fields of any types, side by side. */
import { obtain } from "../../util/collections/obtain.ts";
import { UsageError } from "../../util/errors.ts";
import { columnsMax } from "./fields.ts";
import type { Settings } from "./options.ts";
import type { Cell, Row, Sheet } from "./row.ts";
import type { Spool } from "./spool.ts";
import { type SheetColumn, Table } from "./table.ts";

type Selected = NonNullable<Settings["columns"]>[number];

export const selectionName = "selection";

export class Selection {
  readonly #table: Table;
  /** The positions of each field's cells by heading. Keys and units never share a column. */
  readonly #positions: ReadonlyMap<Selected, Map<string, number>>;
  #positionCount = 0;

  constructor(selected: readonly Selected[], spool: Spool) {
    this.#table = new Table(selectionName, spool);
    this.#positions = new Map(selected.map((each) => [each, new Map()]));
  }

  /** Takes what is selected from a row of a type. A note without a key concerns all keys. */
  add({ topic, fields }: Table, [clockMs, offsetMs, key, sender, count, note, cells]: Row): void {
    const taken: Cell[] = [];
    const names: string[] = [];
    const isForAll = key === null && cells.length === 0;
    for (const [selected, positions] of this.#positions) {
      if (selected.topic !== topic || !(isForAll || (selected.key ?? key) === key)) continue;
      const name = selected.key === undefined && key ? `${selected.name} ${key}` : selected.name;
      names.push(name);
      for (const column of fields.columnsOf(selected.field || "value")) {
        const [cell, unit] = [cells[column], fields.columns[column]?.unit];
        if (cell === undefined) continue;
        const heading = unit === undefined ? name : `${name} (${unit})`;
        taken[obtain(positions, heading, () => this.#nextPosition())] = cell;
      }
    }
    if (names.length === 0 || (taken.length === 0 && note === null)) return;
    const namedNote = note && `${names.join(", ")}: ${note}`;
    this.#table.add([clockMs, offsetMs, null, sender, count, namedNote, taken]);
  }

  get warnings(): readonly string[] {
    return [...this.#positions].flatMap(([{ name }, { size }]) =>
      size === 0 ? `${name} has no value in this span` : [],
    );
  }

  toSheet(settings: Settings): Sheet {
    const columns = [...this.#positions].flatMap(([{ name }, positions]): SheetColumn[] =>
      positions.size === 0
        ? [[name, () => null]]
        : [...positions].map(([heading, at]) => [heading, (row) => row[6][at] ?? null]),
    );
    return this.#table.toSheet(settings, columns);
  }

  #nextPosition(): number {
    if (this.#positionCount >= columnsMax) {
      throw new UsageError(`the selection has more than ${columnsMax} columns; select some keys`);
    }
    return this.#positionCount++;
  }
}
