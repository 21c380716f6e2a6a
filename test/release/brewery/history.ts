/** History: everything that happened in the brewery. The checks read nothing else. */

/** A monotonic clock that all processes of a machine share, and that the operator cannot step. */
export const nowMs = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

/** One process. Its `name`, `PLACE#NUMBER`, is also that of its plexus. */
export interface Run {
  readonly name: string;
  readonly place: string;
  readonly version?: string;
  readonly network: string;
  /** The places of the servers and bridges through which it reaches its network. */
  readonly needs: readonly string[];
  /** For a client, the place of its server. */
  readonly server?: string | undefined;
  /** The folder of its store, and the largest value that its schema allows. */
  readonly store?: string | undefined;
  readonly valueMax?: number | undefined;
  readonly startMs: number;
  upMs: number;
  /** When it was told to end, and when it was gone. */
  endMs: number;
  exitMs?: number;
  isKilled?: boolean;
}

/** A time in which a place did not work normally. `stall`: it sent no heartbeats. `isPartial`: it was only slow. */
export type Trouble = {
  place: string;
  cause: Cause;
  fromMs: number;
  toMs: number;
  isPartial?: boolean;
  /** By how much the place's incoming data was late; infinite if its link was cut. */
  linkDelayMs?: number | undefined;
};
type Cause = "down" | "fault" | "stall";

/** A value, with a unique `serial`. It has no `unit` if its reader shows none. */
export type Item = { type: string; key: string; serial: string; value: unknown; unit?: string };

/** What a view shows for a key that it no longer has. */
export function absentItem(type: string, key: string): Item {
  return { type, key, serial: "", value: undefined };
}

/** The type of `dev.brewery.Valve.json` is `Valve`. */
export function typeOfTopic(topic: string): string {
  return topic.split(".")[2];
}

/** The period that the thermometers declare, and the `staleAfterMs` of the panels' readings. */
export const readingLimitMs = 3_000;

/** The rest time of the chiller. */
export const restMs = 2_000;

/** A thermometer sends no serial, but it never has the same temperature twice. */
export function readingItem({ entity, value, unit = "" }: DeviceReading): Item {
  return { type: "Reading", key: entity, serial: `${entity}/${value}`, value, unit };
}
type DeviceReading = { entity: string; value: number | null; unit?: string };

/** `timeMs` is by the logger's clock. */
export type Row = { type: string; key: string; sender: string; unit?: string; timeMs: number };
/** The length of the intervals of exported means. */
export const intervalMs = 10_000;

export interface Reports {
  /**
   * Precedes `transmit`; for a device, the truth has changed. `clockMs` is the sender's wall clock.
   * A withdrawal is a change without a value.
   */
  sent: Item & {
    clockMs: number;
    /** The value is too large, or the readers' schema lacks it. */
    isUnusable?: boolean;
    /** Its unit or field numbers are not those of the typed readers. */
    hasOtherMeaning?: boolean;
    /** The device has not reported it. */
    isSilent?: boolean;
    isWithdrawal?: boolean;
    /** The serial of the withdrawn value, if this run has sent it. */
    withdraws?: string;
  };
  /** `transmit` or the post has succeeded, or was refused with `error`. */
  settled: { serial: string; error?: string };
  /** From now on, the view must show the type's state. `reader` is the kind of view. */
  watches: { type: string; view: string; reader: string };
  /** A view shows this entry, or an `absentItem`, until its next report for the key. `limitMs` is its `staleAfterMs`; `why` is the stale reason. */
  shown: Item & {
    view: string;
    isFresh: boolean;
    senderName?: string;
    limitMs?: number;
    why?: string;
  };
  ready: { type: string; isComplete: boolean; keys: string[]; openedMs: number };
  /** The program handles the type's messages or requests, or serves its stored values. */
  subscribes: { type: string };
  answers: { type: string };
  serves: { type: string };
  /** The values that the program has found in its store. */
  restored: { serials: string[] };
  received: Item;
  /** A handler has got a kept value. */
  handled: Item;
  asked: { type: string; serial: string; timeoutMs: number };
  ran: { serial: string };
  /** `outcome` is `replied`, `wrong-reply`, `cancelled`, `error` or the reason of a `NoAnswerError`. */
  ended: { serial: string; outcome: string };
  /** The chiller's relay has changed its state. */
  switched: { isOn: boolean };
  incident: { kind?: string; message: string; lostCount: number; type?: string };
  /** A command has ended. The program at the place `source` should have made it print `wanted`. */
  printed: { output: string; wanted: string; source: string };
  /** The run writes a recording of these types. */
  records: { types: readonly string[]; command: string };
  /** A message in the run's recording, with or without its sender's schema. */
  recorded: Item & {
    /** A snapshot that arrived after its own or a later message was sent, if that is a late reading. */
    isOvertaken?: boolean;
  };
  undecoded: { serial: string };
  /** The recording says that the value with this serial was withdrawn. */
  recordedWithdrawal: { serial: string };
  /** A row of the recording's export. `originMs` is the true time of day at `atMs` 0. */
  exported: Item & Row & { isSnapshot: boolean; originMs: number };
  /** A row of its export with `--every`. */
  averaged: Row & { count: number; mean?: number; weighted?: number; min: number; max: number };
  /** From now on, the program's clock is wrong by this much. */
  clockSet: { errorMs: number };
  /** A program has ended by itself or hangs, or its recording is unreadable. */
  broke: { message: string };
}

export type Kind = keyof Reports;
export type Report<K extends Kind> = Reports[K] & { readonly run: Run; readonly atMs: number };

export class History {
  /** Those of the cellar and the office. */
  readonly transports: string[] = [];
  readonly runs: Run[] = [];
  readonly troubles: Trouble[] = [];
  readonly reports: Partial<Record<Kind, { run: Run; atMs: number }[]>> = {};

  add<K extends Kind>(kind: K, run: Run, fields: Reports[K], atMs = nowMs()): void {
    (this.reports[kind] ??= []).push({ ...fields, run, atMs });
  }

  /** Within a kind, the reports of each run are in order. */
  all<K extends Kind>(...kinds: K[]): Report<K>[] {
    return kinds.flatMap((kind) => this.reports[kind] ?? []) as Report<K>[];
  }

  /** Set `toMs` of the result when the trouble is over. */
  trouble(place: string, cause: Cause, fromMs = nowMs(), toMs = Infinity): Trouble {
    const trouble = { place, cause, fromMs, toMs };
    this.troubles.push(trouble);
    return trouble;
  }

  transportOf(network: string | undefined): string {
    return this.transports[network === "cellar" ? 0 : 1];
  }

  /** @returns A function to call with the time of each heartbeat. They come every 250 ms. */
  stallDetector(place: string, lastMs = nowMs()): (atMs?: number) => void {
    return (atMs = nowMs()) => {
      if (atMs - lastMs > 750) this.trouble(place, "stall", lastMs, atMs);
      lastMs = atMs;
    };
  }
}
