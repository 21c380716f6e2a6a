/** Turns the server's graph into boxes in three columns: senders, types and receivers. */
import type { Graph, GraphLink, GraphType } from "../../../../src/server/console/api.ts";

export type Column = "sender" | "type" | "receiver";

export interface Box {
  readonly id: string;
  readonly column: Column;
  readonly label: string;
  /** The topic or namespace of a type, or the host of a program. */
  readonly title: string;
  /** Absent for a program, and for a group of types. */
  readonly topic?: string | undefined;
  readonly silentSinceMs?: number | undefined;
  state: GraphLink["state"];
  perSecond: number | undefined;
}

export interface Arrow {
  readonly from: string;
  readonly to: string;
  state: GraphLink["state"];
}

export interface Diagram {
  readonly boxes: readonly Box[];
  readonly arrows: readonly Arrow[];
  readonly isGrouped: boolean;
  /** How many programs and groups did not fit. */
  readonly omittedCount: number;
}

/** More boxes in a column cannot be read, and take seconds to lay out. */
const boxesMax = 40;
const arrowsMax = 400;

/** @param firstTopic The type to put on top. */
export function diagramOf({ programs, types }: Graph, firstTopic?: string): Diagram {
  const programsById = new Map(programs.map((program) => [program.id, program]));
  const groupOf = groupingOf(types);
  const boxes = new Map<string, Box>();
  const arrows = new Map<string, Arrow>();
  const counts = { sender: 0, type: 0, receiver: 0 };
  const omitted = new Set<string>();

  const add = (box: Box): Box | undefined => {
    if (!boxes.has(box.id)) {
      if (counts[box.column] < boxesMax) {
        counts[box.column]++;
        boxes.set(box.id, box);
      } else omitted.add(box.id);
    }
    return boxes.get(box.id);
  };

  const connect = (type: Box, column: Column, { program, state, perSecond }: GraphLink): void => {
    const { name = "unknown", host = "", silentSinceMs } = programsById.get(program) ?? {};
    const id = `${column} ${program}`;
    const box = add({
      id,
      column,
      label: name,
      title: host,
      silentSinceMs,
      state,
      perSecond: undefined,
    });
    if (box === undefined) return;
    if (state === "broken" || box.state === "silent") box.state = state;
    if (perSecond !== undefined) box.perSecond = (box.perSecond ?? 0) + perSecond;
    const [from, to] = column === "sender" ? [id, type.id] : [type.id, id];
    const key = JSON.stringify([from, to]);
    if (arrows.has(key) ? state === "broken" : arrows.size < arrowsMax || state === "broken") {
      arrows.set(key, { from, to, state });
    }
  };

  const nameOf = ({ program }: GraphLink) => `${programsById.get(program)?.name} ${program}`;
  const byName = (links: readonly GraphLink[]) => {
    return links.toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  };

  // Broken types come early, so that the limits do not hide them.
  const rankOf = (type: GraphType) => (type.topic === firstTopic ? 0 : isBroken(type) ? 1 : 2);
  for (const type of types.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const group = groupOf?.(type);
    const box = add({
      id: `type ${group ?? type.topic}`,
      column: "type",
      label: group ?? type.name,
      title: group ?? type.topic,
      topic: group === undefined ? type.topic : undefined,
      state: "ok",
      perSecond: undefined,
    });
    if (box === undefined) continue;
    if (isBroken(type)) box.state = "broken";
    for (const link of byName(type.senders)) connect(box, "sender", link);
    for (const link of byName(type.receivers)) connect(box, "receiver", link);
  }
  return {
    boxes: [...boxes.values()],
    arrows: [...arrows.values()],
    isGrouped: groupOf !== undefined,
    omittedCount: omitted.size,
  };
}

function isBroken({ receivers }: GraphType): boolean {
  return receivers.length > 0 && receivers.every(({ state }) => state === "broken");
}

/** Groups by the longest beginnings of namespaces that give few enough groups. */
function groupingOf(types: readonly GraphType[]): ((type: GraphType) => string) | undefined {
  if (types.length <= boxesMax) return undefined;
  const by = (partCount: number) => (type: GraphType) => {
    return type.namespace.split(".", partCount).join(".");
  };
  let partCount = 8;
  while (partCount > 1 && new Set(types.map(by(partCount))).size > boxesMax) partCount--;
  return by(partCount);
}
