/** Omits the members of a value that its schema does not declare. */
import { encoding, type Path } from "../../util/encoding-context.ts";
import { CodecError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { DeclaredMembers } from "./declared-members.ts";
import { partAt, without } from "./round-trip.ts";
import { pointerOf, validationError } from "./validation-error.ts";

export interface OmissionOptions {
  /** Undefined omits the members and reports that; true omits them silently. */
  readonly stripUndeclared?: boolean | undefined;
  /** Validates a value. Absent if the sender does not validate. */
  readonly check?: ((wire: unknown) => unknown) | undefined;
}

/** Returns `wire` without the members that a JSON Schema does not declare. @throws {CodecError} */
export function omitByDocument(
  wire: unknown,
  declared: DeclaredMembers,
  { stripUndeclared, check }: OmissionOptions,
): unknown {
  if (stripUndeclared === false || encoding.isInput) return wire;
  try {
    const paths = declared.undeclaredIn(wire);
    if (paths === undefined) return wire;
    // A schema that forbids further members refuses them, as `z.strictObject` does.
    if (stripUndeclared === undefined) check?.(wire);
    return omit(wire, paths, stripUndeclared, (path) => declared.namesAt(path));
  } catch (cause) {
    if (cause instanceof CodecError) throw cause;
    // A cycle, or a getter that throws.
    throw validationError({ subject: "value", pointer: "", reason: reasonOf(cause), cause });
  }
}

/** Returns `wire` without `paths`, which the schema's `output` lacks. @throws {CodecError} */
export function omitByOutput(
  wire: unknown,
  paths: readonly Path[],
  output: unknown,
  { stripUndeclared }: OmissionOptions,
): unknown {
  if (paths.length === 0) return wire;
  return omit(wire, paths, stripUndeclared, (path) => Object.keys(partAt(output, path) ?? {}));
}

/**
 * Refuses an object with a declared member that no format writes, such as a getter of its class. The
 * sender's schema has read that member, and the receiver's schema would replace it with a default.
 * @throws {CodecError}
 */
export function checkOwnMembers(object: object, names: Iterable<string>, path: Path): void {
  for (const name of names) {
    if (Object.prototype.propertyIsEnumerable.call(object, name)) continue;
    const member: unknown = Reflect.get(object, name);
    if (member === undefined || typeof member === "function") continue;
    const reason = `property ${name} is inherited, so would be left out`;
    throw validationError({ subject: "value", pointer: pointerOf(path), reason });
  }
}

/** @param namesAt Returns the declared members of the object at a path. */
function omit(
  wire: unknown,
  paths: readonly Path[],
  stripUndeclared: boolean | undefined,
  namesAt: (path: Path) => Iterable<string>,
): unknown {
  // A copy is a plain object, so the format can no longer notice the getters of the original.
  const rest = without(wire, paths, (original, path) =>
    checkOwnMembers(original, namesAt(path), path),
  );
  encoding.isConverted = true;
  if (stripUndeclared === undefined) encoding.undeclared = paths;
  return rest;
}
