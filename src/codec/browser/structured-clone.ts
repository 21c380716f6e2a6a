/** "plexo/structured-clone" for browsers: it can be bundled, and says why it does not work. */
import { UsageError } from "../../util/errors.ts";

export * from "../shape.ts";

export function structuredCloneCodec(): never {
  throw new UsageError(
    "structuredCloneCodec does not work in a browser, because it needs node:v8: " +
      "use pickleCodec, which takes the same shapes, for types that a page needs",
  );
}
