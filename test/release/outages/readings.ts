/** Compares exports and plots with the readings that the sensors have printed. */
import process from "node:process";
import type { Plot } from "../../../src/server/console/api.ts";
import { type Row, timeErrorMsMax, timeOf } from "../../services/outages/exported.ts";
import type { Program } from "../../services/outages/installation.ts";

export interface Reading {
  readonly tank: string;
  readonly number: number;
  readonly degrees: number;
  readonly unit: string;
  readonly trueMs: number;
  /** A client has sent it in the last second before the power cut. */
  readonly isAtRisk: boolean;
}

export function printed<Line>({ stdout }: Program): Line[] {
  return stdout
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line);
}

/** @param cutMs The time of the power cut, if the sensor is a client. */
export function readingsOf(sensor: Program, unit: string, cutMs = 0): Reading[] {
  const originMs = Date.now() - Number(process.hrtime.bigint()) / 1e6;
  return printed<Reading & { monotonicMs: number }>(sensor).map((reading) => {
    const trueMs = originMs + reading.monotonicMs;
    return { ...reading, unit, trueMs, isAtRisk: trueMs > cutMs - 1_000 && trueMs <= cutMs };
  });
}

export function exportErrors(rows: readonly Row[], readings: readonly Reading[]): string[] {
  return readings.flatMap(({ tank, number, degrees, unit, trueMs, isAtRisk }) => {
    const name = `${tank} ${number}`;
    const found = rows.filter((row) => `${row.tank} ${row.number}` === name);
    if (found.length !== 1) return isAtRisk ? [] : `${name} has ${found.length} rows`;
    if (Number(found[0][`degrees (${unit})`]) !== degrees) return `${name} has another value`;
    const errorMs = Math.round(timeOf(found[0]) - trueMs);
    return Math.abs(errorMs) <= timeErrorMsMax ? [] : `${name} is off by ${errorMs} ms`;
  });
}

/** A line must have each reading of its tank, and up to the last of them no other point and no gap. */
export function plotErrors({ lines }: Plot, readings: readonly Reading[]): string[] {
  return [...new Set(readings.map(({ tank }) => tank))].flatMap((tank) => {
    const own = readings.filter((reading) => reading.tank === tank);
    const found = lines.filter(({ label }) => label.startsWith(tank));
    const [line] = found;
    if (line === undefined || found.length > 1) return `${tank} has ${found.length} lines`;
    const { times, values, unit } = line;
    if (unit !== own[0].unit) return `${tank} is in ${unit}`;
    const matches = ({ degrees, trueMs }: Reading, index: number): boolean =>
      values[index] === degrees && Math.abs(times[index] - trueMs) <= timeErrorMsMax;
    const indexes = [...times.keys()];
    const endMs = own[own.length - 1].trueMs - timeErrorMsMax;
    const missing = own.filter((it) => !it.isAtRisk && !indexes.some((at) => matches(it, at)));
    const stray = indexes.filter((at) => times[at] < endMs && !own.some((it) => matches(it, at)));
    return [
      ...missing.map(({ number }) => `${tank} ${number} is missing`),
      ...stray.map((at) => `${tank} has ${values[at]} at ${new Date(times[at]).toISOString()}`),
    ];
  });
}
