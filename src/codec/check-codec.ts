/** Checks the argument of a codec that wraps another codec. */
import { hasFunctions, wrongArgument } from "../util/checks/arguments.ts";

/** The members of a codec that are checked. */
interface AnyCodec {
  readonly name: string;
  readonly encode: unknown;
  readonly decode: unknown;
}

/**
 * @param what The name of the wrapping function, for error messages.
 * @throws {UsageError} if it is not a codec.
 */
export function checkCodec(what: string, codec: AnyCodec): void {
  if (hasFunctions(codec, ["encode", "decode"]) && typeof codec.name === "string") return;
  throw wrongArgument(`the codec given to ${what}`, codec, "a codec, such as jsonCodec()");
}
