/** The limits of a history, and the record of what they have cost. */

export const limits = {
  typesMax: 5_000,
  /** Keys of one type, or its senders if it has no keys. */
  linesMax: 10_000,
  keyLengthMax: 1_024,
  /** Of one type. It has room for a fleet of 3,000 devices. */
  sendersMax: 4_096,
  sendersPerKeyMax: 8,
  /** Plotted senders of one key. The runs of one program count as one. */
  tracksMax: 2_048,
  programsMax: 20_000,
  /** Changes of status of one kept value, or of one program. */
  changesMax: 200,
  lossesMax: 10_000,
  /** Plotted fields of one type. */
  fieldsMax: 64,
  fieldNameLengthMax: 100,
  depthMax: 5,
  elementsMax: 16,
  statesMax: 16,
  /** Text fields of one type by which lines can be split, and the values of each in one line. */
  splitFieldsMax: 16,
  splitValuesMax: 64,
  /** The recent schemas of one type, whose messages share a `Format`. */
  formatsMax: 64,
  /** Larger payloads are neither shown in full nor plotted. */
  decodedBytesMax: 64 * 1024,
  /** Of a larger payload, only `startBytes` are stored. */
  storedBytesMax: 1024 * 1024,
  startBytes: 1024,
} as const;

const sentences = {
  messages: "The oldest messages of the busiest types were dropped to save memory",
  points: "Older parts of plots show only minima and maxima",
  series: "The plots of some keys were dropped to save memory",
  lines: "The least recently updated keys or senders were forgotten",
  keyLength: `Keys were shortened to ${limits.keyLengthMax} characters`,
  changes: `Only the last ${limits.changesMax} changes between fresh and stale are kept for each value`,
  fields:
    `Only ${limits.fieldsMax} fields of a type are plotted, with ${limits.depthMax} levels of ` +
    `nesting and the first ${limits.elementsMax} elements of an array`,
  undecoded: "Messages were dropped before their codec had loaded, and are missing from plots",
  huge: `Payloads above ${limits.decodedBytesMax / 1024} KiB are not plotted`,
  truncated: "Only the beginning of very large payloads is kept",
  types: "There are too many types, so further ones are ignored",
  schemas: "The schemas are too large in total, so further ones are ignored",
  eras: "The clock was set so often that the shortest periods between two steps were dropped",
  programs: "The oldest records of programs were dropped",
  losses: `Only the last ${limits.lossesMax} reports of lost messages are kept`,
} as const;

const examplesMax = 3;

/** Collects what was thinned out or dropped, as one sentence for each cause. */
export class Thinning {
  readonly #topics = new Map<keyof typeof sentences, Set<string>>();

  note(cause: keyof typeof sentences, topic?: string): void {
    let topics = this.#topics.get(cause);
    if (topics === undefined) {
      topics = new Set();
      this.#topics.set(cause, topics);
    }
    if (topic !== undefined && topics.size <= examplesMax) topics.add(topic);
  }

  /** @param isLog The messages and points of a log are read again on demand, so they are not lost. */
  sentences(isLog = false): readonly string[] {
    return [...this.#topics].flatMap(([cause, topics]) => {
      if (isLog && (cause === "messages" || cause === "points")) return [];
      if (topics.size === 0) return `${sentences[cause]}.`;
      const examples = [...topics].slice(0, examplesMax).join(", ");
      return `${sentences[cause]} (${examples}${topics.size > examplesMax ? " and others" : ""}).`;
    });
  }
}
