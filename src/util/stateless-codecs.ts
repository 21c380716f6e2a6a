/** The codecs whose `decode` a sender may call. A program's own codec may have state, such as the last value. */

interface Decoder {
  readonly decode: object;
}

/** Functions, not codecs, because a program may copy a codec or replace its `decode`. */
const decoders = new WeakSet<object>();

/** @param inner What `codec` wraps. A wrapper is stateless only if that is. */
export function markStateless<C extends Decoder>(codec: NoInfer<C>, inner?: Decoder): C {
  if (inner === undefined || isStateless(inner)) decoders.add(codec.decode);
  return codec;
}

export function isStateless(codec: Decoder): boolean {
  return decoders.has(codec.decode);
}
