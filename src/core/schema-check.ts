/**
 * What the readers of a topic in one ganglion make of the messages that have another schema.
 * `schema-state.ts` has the states.
 */

import type { Codec } from "../codec/codec.ts";
import type { Obstacle, SchemaFinding, SchemaVerdict } from "../codec/schema.ts";
import { ClosedError, CodecError } from "../util/errors.ts";
import { onOneLine } from "../util/text/one-line.ts";
import { makeLatch } from "../util/waiting/latch.ts";
import type { Wait } from "../util/waiting/wait.ts";
import { restoreValue } from "./class-values.ts";
import type { Impulse } from "./impulse.ts";
import type { Label } from "./impulse-id.ts";
import type { OtherIncident } from "./incident.ts";
import type { Neuron } from "./neuron.ts";
import { nextSchemaState, type SchemaEvent, type SchemaState, waitsIn } from "./schema-state.ts";

const fetchRemedy: string =
  "; to fetch it, the subscriber needs a plexus, the sender must be running, " +
  "and a broker must allow both the subjects of $plexo.Network.json";

/** Finds and compares schemas. */
export interface SchemaJudge {
  /**
   * Passes the events of one search to the check, and the verdict whenever the schema arrives.
   * @returns Resolves after the search, with a function that repeats it if that is due.
   */
  judge(check: SchemaCheck, first: FirstMessage): Promise<() => void>;
}

/** The first message with a schema. */
export interface FirstMessage {
  readonly label: Label | undefined;
  /** The neuron that it was sent with, if it comes from this process. */
  readonly sentNeuron?: Neuron | undefined;
}

export interface SchemaCheckOwner {
  readonly topic: string;
  /** Undefined without a plexus. */
  obtainJudge(): SchemaJudge | undefined;
  report(incident: OtherIncident): void;
}

/** The comparison of one codec's schema with that of one id. */
export class SchemaCheck {
  readonly topic: string;
  readonly codec: Codec<unknown>;
  readonly id: string;
  /** Called after each change of the state. */
  readonly listeners: Set<() => void> = new Set();
  readonly #owner: SchemaCheckOwner;
  #state: SchemaState = "new";
  #changed = makeLatch();
  /** All messages of patient readers share one promise, and so do the others. */
  readonly #waits = new Map<boolean, Promise<void>>();
  #verdict: SchemaVerdict | undefined;
  #writer = "a sender";
  /** Undefined until the first search. */
  #searchAgain: (() => void) | undefined;
  /** The kinds of findings that have been reported. */
  readonly #reported = new Set<SchemaFinding["kind"]>();
  /** Each payload is judged once, before a codec can modify it. */
  readonly #findings = new WeakMap<Impulse, SchemaFinding>();

  constructor(owner: SchemaCheckOwner, codec: Codec<unknown>, id: string) {
    this.#owner = owner;
    this.topic = owner.topic;
    this.codec = codec;
    this.id = id;
  }

  get state(): SchemaState {
    return this.#state;
  }

  /** Resolves at the next change of the state. */
  get changed(): Promise<void> {
    return this.#changed.opened;
  }

  /** True if the payloads can only be decoded with the writer's schema. */
  get needsWriterSchema(): boolean {
    return this.#verdict?.decode !== undefined;
  }

  /**
   * @param writer Names the sender or the store.
   * @param verdict For the event `verdict`.
   */
  handle(event: SchemaEvent, writer: string = this.#writer, verdict?: SchemaVerdict): void {
    const state = nextSchemaState(this.#state, event);
    if (state === this.#state) return;
    this.#state = state;
    this.#writer = writer;
    this.#verdict = verdict;
    this.#changed.open();
    this.#changed = makeLatch();
    // A doubt about the schema itself is news after the report that it was missing.
    if (verdict !== undefined) this.#reported.clear();
    for (const listener of this.listeners) listener();
    if (!waitsIn(state, false) && verdict?.findingOf === undefined)
      this.#report(verdict ?? this.#missingFinding());
  }

  /**
   * Looks for the schema, if that is due. Call it for each message.
   * @param isForState A state can show an unchecked value as stale, and correct that later.
   * @returns A promise while the reader must hold the message. It never rejects.
   */
  wait(neuron: Neuron, message: FirstMessage, isForState = false): Wait {
    if (this.#state === "judged") return undefined;
    if (this.#searchAgain === undefined) this.#search(message);
    else this.#searchAgain();
    const isPatient = !isForState || neuron.mismatch === "strict";
    if (!waitsIn(this.#state, isPatient)) return undefined;
    const wait = this.#waits.get(isPatient) ?? this.#untilReadable(isPatient);
    this.#waits.set(isPatient, wait);
    return wait;
  }

  async #untilReadable(isPatient: boolean): Promise<void> {
    while (waitsIn(this.#state, isPatient)) await this.changed;
  }

  #search(first: FirstMessage): void {
    this.#searchAgain = () => {};
    const judge = this.#owner.obtainJudge();
    this.handle(judge === undefined ? "given-up" : "message");
    if (judge === undefined) return;
    // Deferred, because a search subscribes and sends, and a message or a snapshot is being delivered.
    Promise.resolve()
      .then(async () => {
        this.#searchAgain = await judge.judge(this, first);
      })
      .catch((cause: unknown) => this.handle(cause instanceof ClosedError ? "close" : "given-up"));
  }

  /** @throws {CodecError} if the message cannot be decoded, or the neuron refuses its schema. */
  read<T>(neuron: Neuron<T>, impulse: Impulse): T {
    const finding = this.findingOf(impulse);
    if (finding.kind === "mismatch") throw this.#refusal("", finding.obstacle);
    if (finding.kind === "doubtful" && neuron.mismatch === "strict")
      throw this.#refusal(", which may give it another meaning", finding.obstacle);
    const decode = this.#verdict?.decode;
    if (decode === undefined || impulse.holdsSentValue) return impulse.valueBy(neuron);
    // "as": the verdict is that of the neuron's codec.
    return restoreValue(neuron, decode(impulse.bytes) as T);
  }

  /** Set if it is certain that the value of this message is wrong here. */
  mismatchOf(impulse: Impulse): Obstacle | undefined {
    const finding = this.findingOf(impulse);
    return finding.kind === "mismatch" ? finding.obstacle : undefined;
  }

  findingOf(impulse: Impulse): SchemaFinding {
    const verdict = this.#verdict;
    if (verdict?.findingOf === undefined) return verdict ?? this.#missingFinding();
    let finding: SchemaFinding;
    try {
      finding = this.#findings.get(impulse) ?? verdict.findingOf(impulse.bytes);
    } catch {
      // A value from this process has no payload if its own codec refuses it.
      finding = verdict;
    }
    this.#findings.set(impulse, finding);
    this.#report(finding);
    return finding;
  }

  #missingFinding(): SchemaFinding {
    const remedy = this.#searchAgain === undefined ? "" : fetchRemedy;
    const reason = `schema ${this.id} is not available${remedy}`;
    return { kind: "doubtful", obstacle: { path: "", reason } };
  }

  #report(finding: SchemaFinding): void {
    if (finding.kind === "compatible" || this.#reported.has(finding.kind)) return;
    this.#reported.add(finding.kind);
    const isCertain = finding.kind === "mismatch";
    const outcome = isCertain ? "so values are wrong" : "so values may be wrong";
    const why = describeObstacle(finding.obstacle);
    const message = onOneLine(`${this.#writer} has another schema, ${outcome} here: ${why}`);
    this.#owner.report({ kind: isCertain ? "schema-mismatch" : "schema-unchecked", message });
  }

  #refusal(rule: string, obstacle: Obstacle): CodecError {
    const { topic } = this;
    const message = `a message of ${topic} has another schema${rule}: ${describeObstacle(obstacle)}`;
    return new CodecError(onOneLine(message), { details: { topic, pointer: obstacle.path } });
  }
}

function describeObstacle({ path, reason }: Obstacle): string {
  return path === "" ? reason : `at ${path}, ${reason}`;
}
