/** The entry point `plexo/record`: records a network into MCAP files, replays and exports them. */
export type { MonitorEvent } from "../inspect/monitor/events.ts";
export { exportTables } from "./export/export-tables.ts";
export type {
  ExportedTable,
  ExportOptions,
  ExportResult,
  ExportSource,
} from "./export/options.ts";
export { openRecording } from "./file/recording.ts";
export { type RepairOptions, repairRecording } from "./file/repair.ts";
export type {
  OpenRecordingOptions,
  RecordedFile,
  RecordedPeriod,
  RecordedTopic,
  Recording,
  RecordingEventsOptions,
  RecordingInfo,
} from "./file/types.ts";
export type { PlayOptions, PlayResult } from "./play/options.ts";
export { play } from "./play/play.ts";
export type { RecorderOptions } from "./recorder/options.ts";
export { type PlexusRecorder, type RecordOptions, record } from "./recorder/record.ts";
export {
  createRecorder,
  type EventRecorder,
  type Recorder,
  type RecorderStatus,
} from "./recorder/recorder.ts";
