/** "plexo/avro" for browsers: it can be bundled, and says why it does not work. */
import { UsageError } from "../../util/errors.ts";

export function avroCodec(): never {
  throw new UsageError(
    "avroCodec does not work in a browser, because the package avsc needs modules of Node: " +
      "use protobufCodec, msgpackCodec or jsonCodec for types that a page needs",
    { details: { codecName: "avro" } },
  );
}
