/** The Cap'n Proto codec for a known struct layout. It needs neither capnp-es nor a module of Node. */

import { looksPacked } from "../../protocol/capnp/detect-packed.ts";
import { type CodecError, PlexoError, UsageError } from "../../util/errors.ts";
import { markStateless } from "../../util/stateless-codecs.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { Codec } from "../codec.ts";
import { validationError } from "../data/validation-error.ts";
import { ValuePath } from "../data/value-path.ts";
import { PayloadTap } from "../payload-tap.ts";
import type { StructLayout } from "./layout.ts";
import { readLayout } from "./layout-reader.ts";
import { CapnpSchema } from "./schema.ts";
import { ValueReader } from "./value-reader.ts";
import { ValueWriter } from "./value-writer.ts";

export const depthMaxDefault = 64;

export function layoutCodec(
  layout: StructLayout,
  depthMax: number = depthMaxDefault,
  valuesMax?: number,
): Codec<unknown> {
  const tap = new PayloadTap((bytes) => {
    const place = new ValuePath(depthMax, valuesMax);
    place.budget.spend(1);
    try {
      return new ValueReader(bytes, place).root(layout);
    } catch (cause) {
      // Any other error is a bug in plexo.
      if (!(cause instanceof PlexoError)) throw cause;
      throw looksPacked(bytes) ? packedError(cause) : place.error("payload", cause);
    }
  });
  return markStateless({
    name: "capnp",
    schema: new CapnpSchema(layout, tap),

    encode(value) {
      const place = new ValuePath(depthMax);
      try {
        return new ValueWriter(place).root(layout, value);
      } catch (cause) {
        // The cause may also come from a getter in the user's value.
        throw place.error("value", cause);
      }
    },

    decode: tap.decode,
  });
}

/** @throws {UsageError} if the definition cannot be parsed. */
export function layoutIn(definition: string): StructLayout {
  try {
    return readLayout(definition);
  } catch (cause) {
    throw new UsageError(`capnpCodec cannot read this definition: ${reasonOf(cause)}`, { cause });
  }
}

function packedError(cause: PlexoError): CodecError {
  const reason = "it is a packed Cap'n Proto message; have its sender write it unpacked";
  return validationError({ subject: "payload", pointer: "", reason, cause });
}
