/** Derives alerts from temperatures. The rule is pure: the same readings give the same alerts. */
import type { Tank } from "./types.ts";

export interface Reading {
  readonly tank: Tank;
  readonly celsius: number;
}

export interface TankAlert {
  readonly tank: Tank;
  readonly isTooWarm: boolean;
  /** Present while the tank is too warm. */
  readonly problem?: string | undefined;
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
    return { tank, isTooWarm: true, problem: `rose above ${alertAboveCelsius} °C` };
  }
  if (wasTooWarm && celsius < clearBelowCelsius) {
    return { tank, isTooWarm: false };
  }
  return undefined;
}
