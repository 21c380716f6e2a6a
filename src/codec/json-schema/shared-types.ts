/** The JSON file in which TypeScript and Python share types; see docs/python.md. */

/** The member of the file that lists its types. */
export const sharedTypesMember = "x-plexo-types";

/** A neuron, or with `replyTopic` a question. The options are named as in the client protocol. */
export interface SharedType {
  readonly topic: string;
  /** The JSON Schema, as the type's owner announces it. Only JSON, MessagePack and CBOR have one. */
  readonly schema?: object;
  /** For Protocol Buffers: the message, and its `FileDescriptorSet` in base64. */
  readonly typeName?: string;
  readonly descriptorSet?: string;
  /** The name of the type in `$defs`, which a generator gives to its model. */
  readonly model?: string;
  /** `*` if a function computes the keys. */
  readonly keep?: true | string | undefined;
  readonly staleAfterMs?: number | undefined;
  readonly isDurable?: boolean | undefined;
  readonly mismatch?: "strict" | "refuse" | "accept" | undefined;
  readonly replyTopic?: string | undefined;
  readonly key?: string | undefined;
}
