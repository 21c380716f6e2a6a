/** The offset of a time zone's clock from UTC. */
import { UsageError } from "../../../util/errors.ts";

export class Zone {
  readonly name: string;
  readonly #format: Intl.DateTimeFormat;
  #minute = Number.NaN;
  #offsetMs = 0;

  /** @throws {UsageError} if the name is unknown. */
  constructor(timeZone: string | undefined) {
    try {
      this.#format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
    } catch (cause) {
      const message = `unknown time zone ${JSON.stringify(timeZone)}; give a name such as Europe/Berlin or UTC`;
      throw new UsageError(message, { cause, details: { timeZone } });
    }
    // With a TZ variable such as "CET-1", the local zone has no name.
    this.name = timeZone ?? (this.#format.resolvedOptions().timeZone || "local");
  }

  offsetMsAt(timeMs: number): number {
    // Intl is slow, and clocks change only at whole minutes.
    const minute = Math.floor(timeMs / 60_000);
    if (minute !== this.#minute) {
      const text = this.#format.format(timeMs);
      const [, sign, hours = 0, minutes = 0] = /GMT([-+])(\d\d):(\d\d)/.exec(text) ?? [];
      this.#offsetMs = (sign === "-" ? -60_000 : 60_000) * (Number(hours) * 60 + Number(minutes));
      this.#minute = minute;
    }
    return this.#offsetMs;
  }
}
