export { bytesCodec } from "./codec/bytes.ts";
export type { Codec, Validate } from "./codec/codec.ts";
export type { Obstacle, Schema } from "./codec/schema.ts";
export { stringCodec } from "./codec/string.ts";
export { Axon, type AxonValues, type OnceOptions, type ValuesOptions } from "./core/axon.ts";
export type { Delivery } from "./core/delivery.ts";
export type {
  AdaptOptions,
  CloseOptions,
  FlushOptions,
  Ganglion,
  ReadyOptions,
  TransmitArguments,
  TransmitOptions,
} from "./core/ganglion.ts";
export type { HandlerHook, HandlerInfo } from "./core/handler-hook.ts";
export { Impulse } from "./core/impulse.ts";
export type { ImpulseId } from "./core/impulse-id.ts";
export type {
  DropIncident,
  DropReason,
  FailureIncident,
  Incident,
  IncidentCode,
  IncidentKind,
  IncidentListener,
  OtherIncident,
} from "./core/incident.ts";
export { Namespace } from "./core/namespace.ts";
export { type KeyField, Neuron, type NeuronOptions, type ValueClass } from "./core/neuron.ts";
export {
  type Answer,
  type Answerer,
  type AnswerOptions,
  type AskOptions,
  Question,
  type QuestionCall,
  type QuestionOptions,
} from "./core/question.ts";
export type { Patience, QueueOptions, QueuePolicy } from "./core/queue.ts";
export type { RawReactant, Reactant, ReactOptions } from "./core/reactant.ts";
export type { ReadableStore } from "./core/readable-store.ts";
export {
  type Staleness,
  type StaleReason,
  State,
  type StateChange,
  type StateEntry,
  type StateOptions,
  type StateReadiness,
  type StateSnapshot,
} from "./core/state.ts";
export type { BacklogStats, Counts, Histogram, RequestStats, Stats } from "./core/stats.ts";
export type { Subscription } from "./core/subscription.ts";
export type { TopicPattern } from "./core/topic.ts";
export type { TraceContext } from "./core/trace-context.ts";
export type { FilterOptions } from "./ganglion/filter.ts";
export { InprocGanglion } from "./ganglion/inproc.ts";
export type { GanglionOptions } from "./ganglion/options.ts";
export {
  type Compatibility,
  compatible,
  type VersionObstacle,
} from "./inspect/schemas/compatible.ts";
export type { KeptOptions } from "./plexus/kept/options.ts";
export type { Store } from "./plexus/kept/store.ts";
export { type OpenOptions, openGanglion } from "./plexus/open-ganglion.ts";
export type {
  OpenMeshOptions,
  OpenMqttOptions,
  OpenMulticastOptions,
  OpenNatsOptions,
  OpenPairOptions,
  OpenPubSubOptions,
  OpenWebSocketOptions,
} from "./plexus/openable.ts";
export type { Visibility } from "./plexus/options.ts";
export { Plexus, type PlexusOptions } from "./plexus/plexus.ts";
export type { Watching } from "./protocol/zmtp/metadata.ts";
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
  PermanentError,
  PlexoError,
  type PlexoErrorCode,
  type PlexoErrorOptions,
  StoreError,
  TransportError,
  UsageError,
} from "./util/errors.ts";
