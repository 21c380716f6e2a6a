/** Formats many times of the same day, several times faster than `Date` does. */

const dayMs = 86_400_000;
const twoDigits = Array.from({ length: 100 }, (_, number) => `${number}`.padStart(2, "0"));

export class IsoTimes {
  readonly #separator: string;
  #dayStartMs = Number.NaN;
  #date = "";

  /** @param separator Stands between the date and the time. */
  constructor(separator: "T" | " ") {
    this.#separator = separator;
  }

  /**
   * Returns what `toISOString` does, without the final `Z`.
   * @throws {RangeError} if the day is beyond the range of `Date`.
   */
  format(timeMs: number): string {
    const wholeMs = Math.trunc(timeMs);
    const dayStartMs = Math.floor(wholeMs / dayMs) * dayMs;
    if (dayStartMs !== this.#dayStartMs) {
      const text = new Date(wholeMs).toISOString();
      this.#date = text.slice(0, text.indexOf("T")) + this.#separator;
      this.#dayStartMs = dayStartMs;
    }
    const ms = wholeMs - dayStartMs;
    const hours = twoDigits[Math.floor(ms / 3_600_000)];
    const minutes = twoDigits[Math.floor(ms / 60_000) % 60];
    const seconds = twoDigits[Math.floor(ms / 1_000) % 60];
    const hundredths = twoDigits[Math.floor(ms / 10) % 100];
    return `${this.#date}${hours}:${minutes}:${seconds}.${hundredths}${ms % 10}`;
  }
}
