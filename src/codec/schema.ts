/** Schema: describes the values of a codec as data, for printing and for comparing versions. */

/** Describes the values of a codec at run time, where their TypeScript type no longer exists. */
export interface Schema {
  /** The language of `text`: `json-schema`, `avro`, `protobuf` or `capnp`. */
  readonly notation: string;
  /** The complete schema, readable by people and by the usual tools for its notation. */
  readonly text: string;
  /** For `protobuf`: the full name of the message. */
  readonly typeName?: string | undefined;
  /**
   * For `protobuf`: an encoded `google.protobuf.FileDescriptorSet` with the message and every type
   * that it uses. Each file follows its imports.
   */
  readonly descriptorSet?: Uint8Array | undefined;
  /** @internal True for a writer that is known to be newer than the reader. */
  readonly isNewer?: boolean;
  /**
   * Lists the incompatibilities that prevent a reader with this schema from reading every value of
   * the writer's schema. Empty if there are none. A JSON Schema has it only from `loadSchema`, so that
   * a page need not load the comparison; `compatible` compares any two neurons.
   * @param writer A schema in the same notation.
   */
  obstaclesFrom?(writer: Schema): readonly Obstacle[];
  /**
   * @internal For a format whose payloads need the writer's schema: returns a function that runs
   * `decode` with that schema. `decode` is that of this schema's codec, or of a wrapper around it.
   */
  decoderFor?(writer: Schema, decode: Decode): Decode;
  /**
   * @internal For a format that can judge single payloads. `outer` is this schema's codec, or a
   * wrapper around it. @throws {Error} if the schemas cannot be compared.
   */
  obstacleFinderFor?(writer: Schema, outer: Decoder): ObstacleFinder;
  /** @internal For `json-schema`: the values in a payload of `outer`, before validation. @throws {Error} */
  readonly dataIn?: (outer: Decoder, payload: Uint8Array) => readonly unknown[];
}

/** A schema that can compare itself with another version. */
export type ComparableSchema = Schema & Required<Pick<Schema, "obstaclesFrom">>;

/** Lists the changes of meaning that harm one payload. @throws {Error} if it cannot tell. */
export type ObstacleFinder = (payload: Uint8Array) => readonly Obstacle[];

export interface Decoder {
  readonly decode: Decode;
}

type Decode = (bytes: Uint8Array) => unknown;

/** One reason why the reader cannot read every value of the writer. */
export interface Obstacle {
  /** The location in the value, as a JSON pointer. `*` stands for any element or property. */
  readonly path: string;
  readonly reason: string;
  /** True if the schemas alone cannot decide whether this is an incompatibility. */
  readonly isDoubt?: boolean;
  /** @internal True for a change that harms only values that do not fit, as with `int64` read as `int32`. */
  readonly dependsOnValue?: boolean;
  /**
   * Set for a change of meaning, which causes no error: the reader gets a wrong value. `field` is a
   * renamed, moved or renumbered field, and `key` concerns the option `keep`. `type` is another type
   * that the reader does not refuse, or a schema that cannot be compared.
   */
  readonly change?: "unit" | "default" | "field" | "key" | "type";
}

/** A schema as a plexus announces it. */
export interface SchemaText {
  /** The language of `text`: `json-schema`, `avro`, `protobuf` or `capnp`. */
  readonly notation: string;
  /** Empty if the text is too long to send, but `descriptorSet` fits. */
  readonly text: string;
  /** For `protobuf`: the full name of the message. */
  readonly typeName?: string | undefined;
  /** For `protobuf`: a `FileDescriptorSet`, in base64. */
  readonly descriptorSet?: string | undefined;
}

/**
 * What a reader makes of the values of a writer with another schema.
 *
 * - `compatible`: it gets each value right, or its codec refuses the value.
 * - `mismatch`: it is certain that it can get a wrong value without an error.
 * - `doubtful`: the schemas do not decide that.
 */
export type SchemaFinding =
  | { readonly kind: "compatible" }
  | { readonly kind: "mismatch" | "doubtful"; readonly obstacle: Obstacle };

/** The finding for the worst value that a writer can send, and how to read the writer's payloads. */
export type SchemaVerdict = SchemaFinding & {
  /** Decodes the writer's payloads, if the reader's own `decode` cannot, as with Avro. @throws {CodecError} */
  readonly decode?: Decode | undefined;
  /** Set if the change harms only some values. Takes a payload as it was sent, and never throws. */
  readonly findingOf?: ((payload: Uint8Array) => SchemaFinding) | undefined;
};
