/** Validates an option that must be one of a few strings. */
import { UsageError } from "../errors.ts";
import { describe } from "../text/describe-value.ts";

/** @throws {UsageError} unless `given` is one of `choices`. */
export function checkChoice<Choice extends string>(
  name: string,
  given: Choice,
  choices: readonly NoInfer<Choice>[],
): Choice {
  if (choices.includes(given)) return given;
  throw new UsageError(`${name} is ${describe(given)}; give one of: ${choices.join(", ")}`, {
    details: { [name]: given, choices },
  });
}
