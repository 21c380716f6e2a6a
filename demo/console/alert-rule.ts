/** Derives alerts from temperatures. The rule is pure: the same readings give the same alerts. */
import type { Tank } from "./types.ts";

export interface Reading {
  readonly tank: Tank;
  readonly celsius: number;
}

export interface TankAlert {
  readonly text: string;
  readonly tank: Tank;
  readonly isTooWarm: boolean;
}

const alertAboveCelsius = 19.5;
/** Lower than the limit, so that noise near the limit causes only one alert. */
const clearBelowCelsius = 19;

/**
 * Returns the alert that a reading causes, if any.
 * @param last The previous alert about the same tank.
 */
export function alertFor({ tank, celsius }: Reading, last?: TankAlert): TankAlert | undefined {
  const wasTooWarm = last?.isTooWarm ?? false;
  if (!wasTooWarm && celsius > alertAboveCelsius) {
    return { text: `Tank ${tank} above ${alertAboveCelsius} °C`, tank, isTooWarm: true };
  }
  if (wasTooWarm && celsius < clearBelowCelsius) {
    return { text: `Tank ${tank} below ${clearBelowCelsius} °C`, tank, isTooWarm: false };
  }
  return undefined;
}
