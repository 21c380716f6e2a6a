import type { ResultReader } from "../results/reader.ts";

export const subscriberCounts = [1, 8] as const;
export const paces = ["steady", "in bursts"] as const;
export type Pace = (typeof paces)[number];

function headingOf(pace: Pace, subscriberCount: number): string {
  return `${pace}, ${subscriberCount} ${subscriberCount === 1 ? "subscriber" : "subscribers"}`;
}

export function bytesTitleOf(pace: Pace, subscriberCount: number): string {
  return `Bytes on the network, ${headingOf(pace, subscriberCount)}`;
}

export function bytesTable(read: ResultReader): string {
  const columns = paces.flatMap((pace) =>
    subscriberCounts.map((count) => [headingOf(pace, count), bytesTitleOf(pace, count)] as const),
  );
  return read.matrix("bytes per message", Object.fromEntries(columns));
}
