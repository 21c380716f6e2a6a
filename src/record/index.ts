/** The entry point `plexo/record`: records a network into MCAP files, replays and exports them. */
export type { MonitorEvent } from "../monitor/events.ts";
