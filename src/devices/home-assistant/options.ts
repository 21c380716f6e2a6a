/** The options of `announce`. */

import type { MqttConnectionOptions } from "../../brokers/mqtt/options.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { OptionTable } from "../../util/checks/options.ts";

/** How Home Assistant shows a field. The schema may have these too, as with zod's `.meta()`. */
export interface FieldOptions {
  /** The entity's name. Default: the `title` in the schema, or else the field's name in words. */
  readonly name?: string | undefined;
  /** The unit of a number, such as `°C`. */
  readonly unit?: string | undefined;
  /** A device class of Home Assistant, such as `temperature` for a number or `door` for a boolean. */
  readonly deviceClass?: string | undefined;
  /** How statistics treat a number. Default: `measurement`, if the device class allows it. */
  readonly stateClass?:
    | "measurement"
    | "measurement_angle"
    | "total"
    | "total_increasing"
    | undefined;
  /** Such as `mdi:barrel`. */
  readonly icon?: string | undefined;
  /** The least value of a command. Default: the schema's. */
  readonly min?: number | undefined;
  /** The greatest value of a command. Default: the schema's. */
  readonly max?: number | undefined;
  /** The step of a command, at least 0.001. Default: the schema's `multipleOf`, or the finest. */
  readonly step?: number | undefined;
  /** Declares a field that no JSON Schema describes, as with Avro or `jsonCodec<T>()`. */
  readonly type?: "number" | "boolean" | "string" | undefined;
}

/** The fields of `T` that can be entities, with their types. Nested fields have names like `a.b`. */
export type FieldsOf<T> = [T] extends [string | number | bigint | boolean | Date]
  ? { value: T }
  : { [Name in FieldName<T>]: FieldType<T, Name> };

type FieldName<T, Parents extends unknown[] = []> = Parents["length"] extends 4
  ? never
  : {
      [Name in keyof T & string]: NonNullable<T[Name]> extends
        | string
        | number
        | bigint
        | boolean
        | Date
        ? Name
        : NonNullable<T[Name]> extends ArrayLike<unknown>
          ? never
          : `${Name}.${FieldName<NonNullable<T[Name]>, [...Parents, Name]>}`;
    }[keyof T & string];

type FieldType<T, Name> = Name extends keyof T
  ? NonNullable<T[Name]>
  : Name extends `${infer Parent extends keyof T & string}.${infer Rest}`
    ? FieldType<NonNullable<T[Parent]>, Rest>
    : never;

/** A kept type to announce. Each key becomes a device, and each field an entity. */
export interface AnnouncedType<T> {
  /** A neuron with `keep`. */
  readonly state: Neuron<T>;
  /** Returns the name of a device. Default: the type's name and the key. */
  readonly name?: ((key: string) => string) | undefined;
  /**
   * How to show each field. `false` omits the field's sensor, and its value too unless the field has
   * a command.
   */
  readonly fields?: { readonly [Name in keyof FieldsOf<T>]?: FieldOptions | false } | undefined;
  /**
   * The fields that Home Assistant may set. A neuron is transmitted with the new value in the field of
   * the same name; its other required fields are copied from the device's current value. A function
   * is called with the new value and the device's current value.
   */
  readonly commands?:
    | {
        readonly [Name in keyof FieldsOf<T>]?:
          | Neuron<{ readonly [Same in Name]?: FieldsOf<T>[Name] | null | undefined }>
          | ((value: FieldsOf<T>[Name], current: T) => unknown);
      }
    | undefined;
  /** Buttons by name. A neuron is transmitted with its required fields from the current value. */
  readonly buttons?: Readonly<Record<string, Neuron | ((current: T) => unknown)>> | undefined;
}

/** Options of `announce`. Those that are not listed here configure the connection to the broker. */
export interface AnnounceOptions<Types extends readonly unknown[] = readonly unknown[]>
  extends MqttConnectionOptions {
  /**
   * Identifies this announcer on the broker: letters, digits, `_` and `-`. It is part of each entity's
   * unique id, so do not change it, and give each announcer its own.
   */
  readonly id: string;
  readonly types: { readonly [Index in keyof Types]: AnnouncedType<Types[Index]> };
  /** Home Assistant's discovery prefix. Default: `homeassistant`. */
  readonly discoveryPrefix?: string | undefined;
  /**
   * How long the devices of an earlier run stay unavailable before they are removed, if no sender has
   * their key. Default: 30,000.
   */
  readonly sweepAfterMs?: number | undefined;
}

/** An `AnnouncedType` at run time. */
export interface AnyAnnouncedType {
  readonly state: Neuron;
  readonly name?: ((key: string) => string) | undefined;
  readonly fields?: Readonly<Record<string, FieldOptions | false | undefined>> | undefined;
  readonly commands?:
    | Readonly<Record<string, Neuron | ((value: unknown, current: unknown) => unknown) | undefined>>
    | undefined;
  readonly buttons?: Readonly<Record<string, Neuron | ((current: unknown) => unknown)>> | undefined;
}

export const typeOptionTable: OptionTable<AnyAnnouncedType> = {
  state: "an object",
  name: "a function",
  fields: "an object",
  commands: "an object",
  buttons: "an object",
};

export const fieldOptionTable: OptionTable<FieldOptions> = {
  name: "a string",
  unit: "a string",
  deviceClass: "a string",
  stateClass: "a string",
  icon: "a string",
  min: "a number",
  max: "a number",
  step: "a number",
  type: "a string",
};
