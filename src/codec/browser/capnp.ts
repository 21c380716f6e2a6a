/** "plexo/capnp" for browsers. */
import * as library from "capnp-es";
import { type CapnpOptions, makeCapnpCodec } from "../capnp/capnp-codec.ts";
import { setCapnpLoader } from "../capnp/library.ts";
import type { GeneratedClass, GeneratedStruct } from "../capnp/value-types.ts";
import type { Codec } from "../codec.ts";

export function capnpCodec(
  type: GeneratedClass<GeneratedStruct> | string,
  options: CapnpOptions = {},
): Codec<unknown> {
  setCapnpLoader(() => library);
  return makeCapnpCodec(type, options);
}
