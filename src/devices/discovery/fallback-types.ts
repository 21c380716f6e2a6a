/** The types through which a `FailSafe` and a program with `?discover` agree on a fallback value. */
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { Question } from "../../core/question.ts";
import { flatCodec } from "./flat-codec.ts";

/** What became of the last fallback value of an entity. */
export interface Fallback {
  readonly entity: string;
  /** Identifies the `FailSafe` that has sent it. */
  readonly lease: string;
  /** `armed`, `not-armed`, `firing` until the device has the fallback value, and then `fired`. A reply can be `refused` or `unknown`. */
  readonly status: string;
  /** Why it is not armed, rests, or has fired. */
  readonly reason?: string | undefined;
  /** True if the device has not had the wanted value for ten seconds. */
  readonly isDiffering?: boolean | undefined;
  /** True while `restMs` holds a command back, or would after `fired`. */
  readonly isResting?: boolean | undefined;
}

/** Stays fresh while its `FailSafe` is alive. */
export interface FallbackLease {
  readonly lease: string;
}

export interface ArmFallback {
  readonly entity: string;
  readonly lease: string;
  /** The type name of the command. */
  readonly command: string;
  /** As JSON, since their type depends on the command. */
  readonly value: string;
  readonly fallback: string;
  readonly restMs?: number | undefined;
  /** With `restMs`, this is the wanted value, and `value` repeats the fallback. */
  readonly valueAfterRest?: string | undefined;
}

/** A sender may be silent this long, and a command may be delayed no longer. */
export const silenceMsMax = 3_500;

const devices = new Namespace("plexo.devices");
const fields = { entity: "string", lease: "string" } as const;
const fallbackCodec = flatCodec<Fallback>({
  ...fields,
  status: "string",
  reason: "string?",
  isDiffering: "boolean?",
  isResting: "boolean?",
});

/** Kept: for each entity, whether its fallback value is armed or has fired. */
export const Fallback: Neuron<Fallback> = new Neuron("Fallback", devices, fallbackCodec, {
  keep: "entity",
});

export const FallbackLease: Neuron<FallbackLease> = new Neuron(
  "FallbackLease",
  devices,
  flatCodec<FallbackLease>({ lease: "string" }),
  { keep: "lease" },
);

/** A request, so that a command runs at most once, and not after its timeout. */
export const ArmFallback: Question<ArmFallback, Fallback> = new Question(
  new Neuron(
    "ArmFallback",
    devices,
    flatCodec<ArmFallback>({
      ...fields,
      command: "string",
      value: "string",
      fallback: "string",
      restMs: "number?",
      valueAfterRest: "string?",
    }),
  ),
  new Neuron("FallbackArmed", devices, fallbackCodec),
);
