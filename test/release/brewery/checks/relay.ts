/** The chiller's relay fails safe. */
import type { Trouble } from "../history.ts";
import type { Checks } from "./check.ts";

/** A relay may stay on this long after its thermostat or its thermometer has failed. */
const failSafeMs = 6_000;

export const relayChecks: Checks = {
  "the relay is off while its thermostat or thermometer is gone": {
    casesMin: { thermostat: 1, "thermometer-a": 1 },
    judge({ history, endMs, calmMs }, expect) {
      const commands = history.all("switched");
      for (const [index, command] of commands.entries()) {
        const [{ run, atMs, isOn }, untilMs] = [command, commands[index + 1]?.atMs ?? endMs];
        const during = history.troubles.filter((at) => at.fromMs < untilMs && at.toMs > atMs);
        // Only a timer in the device could cover a dead adapter or broker.
        const isDead = (at: Trouble) => run.needs.includes(at.place) && at.cause !== "stall";
        if (!isOn || during.some(isDead)) continue;
        for (const { place, cause, fromMs, toMs, isPartial } of during) {
          if (!/^(thermostat|thermometer-a)$/.test(place) || cause === "stall" || isPartial)
            continue;
          const path = ["machine", ...run.needs, ...(place === "thermostat" ? [] : ["thermostat"])];
          const onMs = calmMs(path, Math.max(atMs, fromMs), Math.min(untilMs, toMs));
          // After a shorter outage, a relay that never fails safe would pass too.
          if (calmMs(path, fromMs, toMs) <= failSafeMs) continue;
          const text = `has the relay on for ${onMs} ms without ${place}`;
          expect(onMs <= failSafeMs, command, text, place);
        }
      }
    },
  },

  "the relay is on again when all is well": {
    casesMin: { all: 1 },
    judge({ history, endMs }, expect) {
      const last = history.all("switched").findLast(({ atMs }) => atMs < endMs);
      const where = last ?? { run: history.runs[0], atMs: endMs };
      expect(last?.isOn === true, where, "ends with the relay off");
    },
  },
};
