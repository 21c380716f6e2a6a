export { Axon, type AxonValues, type OnceOptions, type ValuesOptions } from "./axon.ts";
export { bytesCodec } from "./codec/bytes.ts";
export type { Codec, Validate } from "./codec/codec.ts";
export { stringCodec } from "./codec/string.ts";
export { type Compatibility, compatible, type VersionObstacle } from "./compatible.ts";
export type { Delivery } from "./delivery.ts";
export {
  AnswerError,
  type AnswerErrorOptions,
  ClosedError,
  CodecError,
  ConsensusError,
  type ErrorDetails,
  NoAnswerError,
  type NoAnswerReason,
  PeerError,
  PlexoError,
  type PlexoErrorCode,
  type PlexoErrorOptions,
  StoreError,
  TransportError,
  UsageError,
} from "./errors.ts";
export type { FilterOptions } from "./ganglion/filter.ts";
export type {
  AdaptOptions,
  Attachment,
  CloseOptions,
  FlushOptions,
  Ganglion,
  Junction,
  ReadyOptions,
  TransmitArguments,
  TransmitOptions,
} from "./ganglion/ganglion.ts";
export { InprocGanglion } from "./ganglion/inproc.ts";
export { type OpenOptions, openGanglion } from "./ganglion/open.ts";
export type {
  OpenMqttOptions,
  OpenMulticastOptions,
  OpenNatsOptions,
  OpenPairOptions,
  OpenPubSubOptions,
  OpenWebSocketOptions,
} from "./ganglion/openable.ts";
export type { GanglionOptions } from "./ganglion/options.ts";
export type { Talk } from "./ganglion/talk.ts";
export { Impulse } from "./impulse.ts";
export type { ImpulseId } from "./impulse-id.ts";
export type {
  DropIncident,
  DropReason,
  FailureIncident,
  Incident,
  IncidentCode,
  IncidentKind,
  IncidentListener,
  OtherIncident,
} from "./incident.ts";
export { Namespace } from "./namespace.ts";
export { Neuron, type NeuronOptions, type ValueClass } from "./neuron.ts";
export type { KeptOptions } from "./plexus/kept/options.ts";
export type { Store } from "./plexus/kept/store.ts";
export type { Visibility } from "./plexus/options.ts";
export { Plexus, type PlexusOptions } from "./plexus.ts";
export type { Watching } from "./protocol/zmtp/metadata.ts";
export {
  type Answer,
  type Answerer,
  type AnswerOptions,
  type AskOptions,
  Question,
  type QuestionCall,
  type QuestionOptions,
} from "./question.ts";
export type { Patience, QueueOptions, QueuePolicy } from "./queue.ts";
export type { RawReactant, Reactant, ReactOptions } from "./reactant.ts";
export type { ReadableStore } from "./readable-store.ts";
export type { Obstacle, Schema } from "./schema.ts";
export {
  type Staleness,
  type StaleReason,
  State,
  type StateChange,
  type StateEntry,
  type StateReadiness,
  type StateSnapshot,
} from "./state.ts";
export type { Counts, Histogram, RequestStats, Stats } from "./stats.ts";
export type { Subscription } from "./subscription.ts";
export type { TopicPattern } from "./topic.ts";
export type { TraceContext } from "./trace-context.ts";
