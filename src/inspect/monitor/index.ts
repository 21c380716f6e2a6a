/** The entry point `plexo/monitor`: everything that happens on a network, as one stream of events. */
export type {
  LossEvent,
  MessageEvent,
  MonitorEvent,
  ProgramEvent,
  StatusEvent,
  TypeEvent,
} from "./events.ts";
export { Monitor, type MonitorOptions, type MonitorSendOptions } from "./monitor.ts";
