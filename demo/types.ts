/**
 * The message types of the demo: all that its programs have in common. The type of a message is its
 * address, so a program that imports `LoadReading` can send such messages, or react to them, without
 * knowing anything else.
 */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

export const demo = "dev.plexo.demo";

/** The fields of every message, by which a receiver notices if one is missing. */
const stamp = {
  /** The sender: its program and process id, such as `load-4711`. */
  sender: z.string().min(1),
  /** The number of this message among those of the same sender and type, from 1. */
  number: z.int().positive(),
  /** The time when the message was sent. */
  at: z.iso.datetime(),
};

/** Any message of the demo, whatever other fields it has. */
export const Stamped = z.looseObject(stamp);
export type Stamp = Readonly<Record<"sender" | "at", string> & Record<"number", number>>;

const share = z.number().min(0).max(1);
const bytes = z.int().nonnegative();
const bytesPerSecond = z.number().nonnegative();

export const LoadReading = new Neuron(
  "LoadReading",
  demo,
  jsonCodec(
    z.object({
      ...stamp,
      /** The share of the time since the last reading in which the cores were busy, from 0 to 1. */
      busy: share,
      cores: z.int().positive(),
      /**
       * The average number of processes that want to run, over a minute. Windows has no such number.
       */
      loadAverage: z.number().nonnegative().optional(),
    }),
  ),
  { keep: true },
);
export type LoadReading = ValueOf<typeof LoadReading>;

export const MemoryReading = new Neuron(
  "MemoryReading",
  demo,
  jsonCodec(z.object({ ...stamp, usedBytes: bytes, totalBytes: bytes.positive() })),
  { keep: true },
);
export type MemoryReading = ValueOf<typeof MemoryReading>;

export const NetworkReading = new Neuron(
  "NetworkReading",
  demo,
  jsonCodec(
    z.object({
      ...stamp,
      /** The traffic of all interfaces since they came up, loopback included. */
      receivedBytes: bytes,
      sentBytes: bytes,
      /** The traffic since the last reading. */
      receivedBytesPerSecond: bytesPerSecond,
      sentBytesPerSecond: bytesPerSecond,
      /** The interface with the most traffic since the last reading. */
      busiest: z.string(),
    }),
  ),
  { keep: true },
);
export type NetworkReading = ValueOf<typeof NetworkReading>;

export const TemperatureReading = new Neuron(
  "TemperatureReading",
  demo,
  jsonCodec(
    z.object({
      ...stamp,
      /** All places where the kernel measures. */
      places: z.array(z.object({ name: z.string(), celsius: z.number() })).min(1),
    }),
  ),
  { keep: true },
);
export type TemperatureReading = ValueOf<typeof TemperatureReading>;

/**
 * Derived from readings. Only the program that sends alerts knows what is remarkable. The last one about each
 * quantity is kept.
 */
export const Alert = new Neuron(
  "Alert",
  demo,
  jsonCodec(
    z.object({
      ...stamp,
      about: z.enum(["load", "memory", "network", "temperature"]),
      /** `change`: the value has left its usual range. `limit`: it has risen above a limit. */
      rule: z.enum(["change", "limit"]),
      /**
       * The value, and the average or limit that it is compared with: shares, bytes per second or
       * degrees Celsius.
       */
      value: z.number(),
      reference: z.number(),
      /** The reading that caused the alert. */
      cause: z.object({ sender: stamp.sender, number: stamp.number }),
    }),
  ),
  { keep: ({ about }) => about },
);
export type Alert = ValueOf<typeof Alert>;

/** The last message of every sender: how many messages it has sent on each topic, this one included. */
export const Tally = new Neuron(
  "Tally",
  demo,
  jsonCodec(z.object({ ...stamp, sent: z.record(z.string(), z.int().positive()) })),
);
export type Tally = ValueOf<typeof Tally>;

/**
 * What the controller is set to. It is durable: the controller stores it in a file. Its namespace is
 * separate because its messages are not counted; a killed sender reports no tally.
 */
export const SetPoint = new Neuron(
  "SetPoint",
  `${demo}.control`,
  jsonCodec(z.object({ celsius: z.number() })),
  { keep: true, durable: true },
);

export const readings: readonly Neuron<Stamp>[] = [
  LoadReading,
  MemoryReading,
  NetworkReading,
  TemperatureReading,
];
export const everything: readonly Neuron<Stamp>[] = [...readings, Alert, Tally];

type ValueOf<N> = N extends Neuron<infer T> ? T : never;
