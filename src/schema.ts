/** Schema: describes the values of a codec as data, to print it or to compare versions. */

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
  /**
   * Lists what prevents a reader with this schema from reading everything a writer with the other
   * schema may write. Empty if nothing does.
   * @param writer A schema in the same notation.
   */
  obstaclesFrom(writer: Schema): readonly Obstacle[];
}

/** One reason why the reader cannot read every value of the writer. */
export interface Obstacle {
  /** The place in the value, as a JSON pointer. `*` stands for every element or any name. */
  readonly path: string;
  readonly reason: string;
  /** True if the schemas do not settle the question. */
  readonly isDoubt?: boolean;
}
