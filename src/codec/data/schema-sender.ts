/**
 * Prepares a value for sending with a Standard Schema. The receiver runs the schema on what is
 * sent, so the sender runs it too, and refuses a value that would arrive as another one.
 */
import type { StandardJSONSchemaV1, StandardSchemaV1 } from "@standard-schema/spec";
import { isSame } from "../../util/collections/is-same.ts";
import { encoding, type Path } from "../../util/encoding-context.ts";
import { CodecError } from "../../util/errors.ts";
import { describe } from "../../util/text/describe-value.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { Validate } from "../codec.ts";
import { DeclaredMembers } from "./declared-members.ts";
import { type Change, Differences, isClose, partAt, without, withPart } from "./round-trip.ts";
import { encodeByZod, hasZodCodec, isByZodCodec, mayConvert } from "./schema-inspection.ts";
import { validateWith } from "./standard-schema.ts";
import { pointerOf, validationError } from "./validation-error.ts";

type Convert = (value: unknown) => unknown;

export interface SenderOptions {
  readonly validate: Validate;
  readonly toWire: Convert | undefined;
  readonly strips: boolean;
}

/** One per codec. Create it at the first message, when the schema's lazy parts are defined. */
export class SchemaSender {
  readonly #schema: StandardSchemaV1;
  readonly #options: SenderOptions;
  /** From the schema's output to its input. */
  readonly #inverse: Convert | undefined;
  readonly #runsSchema: boolean;
  readonly #declared: DeclaredMembers | undefined;

  constructor(schema: StandardSchemaV1, options: SenderOptions) {
    const { validate, toWire } = options;
    this.#schema = schema;
    this.#options = options;
    this.#inverse = toWire ?? (hasZodCodec(schema) ? (value) => this.#encode(value) : undefined);
    const receiverConverts = validate === "receive" || hasZodCodec(schema);
    this.#runsSchema = validate === "both" || (receiverConverts && mayConvert(schema));
    const outputShowsThem = this.#runsSchema && schema["~standard"].vendor !== "arktype";
    this.#declared = outputShowsThem ? undefined : declaredBy(schema);
  }

  /** Returns the data to encode. @throws {CodecError} */
  toWire(value: unknown): unknown {
    const { validate, toWire, strips } = this.#options;
    const isInput = encoding.isInput && toWire === undefined;
    let wire = value;
    let failure: CodecError | undefined;
    try {
      if (this.#inverse !== undefined && !isInput) wire = this.#inverse(value);
    } catch (cause) {
      if (toWire !== undefined || !(cause instanceof CodecError)) throw cause;
      // The value may have the input's form already, or an old shape that a union upgrades.
      failure = cause;
    }
    if (this.#declared !== undefined) wire = checkDeclared(this.#declared, wire, strips);
    if (!this.#runsSchema) return wire;
    let output: unknown;
    try {
      output = this.check(wire);
    } catch (cause) {
      if (validate === "both") throw failure ?? cause;
      return wire;
    }
    try {
      if (isInput || isSame(value, output)) return wire;
      encoding.isConverted = true;
      return this.#judge(value, wire, output, failure);
    } catch (cause) {
      if (cause instanceof CodecError) throw cause;
      // A cycle, or a getter that throws. The format refuses both, unless `toWire` has removed them.
      return wire;
    }
  }

  /** Returns the schema's output. @throws {CodecError} */
  check(wire: unknown): unknown {
    const advice = "if the schema makes this value, give the option toWire";
    return validateWith(this.#schema, wire, "value", this.#options.toWire ? undefined : advice);
  }

  /**
   * A change is allowed only if a second round trip changes nothing more, and only where an inverse
   * has rounded, or the schema has upgraded the shape.
   */
  #judge(value: unknown, wire: unknown, output: unknown, failure: CodecError | undefined): unknown {
    const differences = new Differences(value, output);
    const { strips } = this.#options;
    // The usual difference, and the only one of programs that send rows.
    const hasOnlyLost = differences.changes.length === 0 && !differences.mayBeRenamed;
    if (hasOnlyLost && wire === value && !strips) return stripOrNote(wire, differences.lost, false);
    // What `toWire` leaves out is not sent.
    const isSent = (path: Path): boolean => partAt(wire, path) !== undefined;
    const changes = [...differences.changes];
    const lost = differences.lost.filter(isSent);
    const isRenamed = differences.mayBeRenamed && this.#reads(lost, wire, output);
    if (isRenamed) changes.push(...lost.map((path) => ({ path, isReshaped: true })));
    const inverse = this.#inverse ?? ((same) => same);
    if (changes.length > 0) {
      const again = this.#tryCheck(() => inverse(output));
      let rerun: unknown;
      const isAllowed = ({ path, isReshaped, isBesideGain }: Change): boolean => {
        const [sent, received] = [partAt(value, path), partAt(output, path)];
        const isStable = again !== undefined && isClose(received, partAt(again, path));
        if (!isSent(path)) {
          // `toWire` has renamed the part, or the schema generates it, differently in each run.
          if (isStable || again === undefined) return true;
          rerun ??= this.check(wire);
          return !isSame(received, partAt(rerun, path));
        }
        // A part that cannot be an output was given in the form of the input, to be converted.
        if (!isStable)
          return !this.#inverse && again === undefined && typeof sent !== typeof received;
        if (failure !== undefined) return isReshaped && typeof sent !== typeof received;
        if (isReshaped || this.#options.toWire || isByZodCodec(this.#schema, path)) return true;
        const mayBeUpgraded = isBesideGain === true && isSame(sent, partAt(wire, path));
        return mayBeUpgraded && this.#isUpgraded(path, wire, output);
      };
      const refused = changes.find((change) => !isAllowed(change));
      if (refused !== undefined) throw failure ?? this.#changeError(refused.path, value, output);
    }
    if (isRenamed) return strips ? inverse(output) : wire;
    const rest = stripOrNote(wire, lost, strips);
    if (rest !== wire) this.check(rest);
    return rest;
  }

  /** Tells a part that an upgrade changes from one that is rounded or clamped beside a default. */
  #isUpgraded(path: Path, wire: unknown, output: unknown): boolean {
    const [sent, received] = [partAt(wire, path), partAt(output, path)];
    const outputFor = (part: unknown): unknown => this.#tryCheck(() => withPart(wire, path, part));
    // The old shape has another meaning for the part, or the gained members depend on it.
    const other = outputFor(received);
    if (other === undefined || !isSame(received, partAt(other, path))) return true;
    if (new Differences(output, other).lost.length > 0) return true;
    // What remains is the version of a shape. The schema refuses a version that it does not know.
    if (typeof sent === "string") return outputFor(`${sent}?`) === undefined;
    const isRaised = Number.isInteger(sent) && Number(sent) < Number(received);
    return isRaised && outputFor(Number(received) + 1) === undefined;
  }

  /** True if the schema's output depends on these members. */
  #reads(paths: readonly Path[], wire: unknown, output: unknown): boolean {
    if (paths.length === 0) return false;
    const other = this.#tryCheck(() => without(wire, paths));
    // A generated default differs in each run.
    return other === undefined || (!isSame(output, other) && isSame(output, this.check(wire)));
  }

  #tryCheck(wireOf: () => unknown): unknown {
    try {
      return this.check(wireOf());
    } catch {
      return undefined;
    }
  }

  #changeError(path: Path, value: unknown, output: unknown): CodecError {
    const advice = this.#inverse
      ? "toWire, or the encode of a z.codec, must be the inverse of each transform"
      : "give the option toWire, the inverse of its transform";
    const change = `${describe(partAt(value, path))} into ${describe(partAt(output, path))}`;
    const reason = `the schema would turn ${change} at the receiver; ${advice}`;
    return validationError({ subject: "value", pointer: pointerOf(path), reason });
  }

  #encode(value: unknown): unknown {
    const path: (string | number)[] = [];
    try {
      return encodeByZod(this.#schema, value, path);
    } catch (cause) {
      const reason = `zod cannot encode it: ${reasonOf(cause)}`;
      throw validationError({ subject: "value", pointer: pointerOf(path), reason, cause });
    }
  }
}

/** Strips or notes the members of `wire` that a JSON Schema does not declare. */
export function checkDeclared(declared: DeclaredMembers, wire: unknown, strips: boolean): unknown {
  try {
    const paths = declared.undeclaredIn(wire);
    return paths === undefined ? wire : stripOrNote(wire, paths, strips);
  } catch (cause) {
    // A cycle, or a getter that throws. The format reports both with their location.
    if (!strips) return wire;
    throw validationError({ subject: "value", pointer: "", reason: reasonOf(cause), cause });
  }
}

function stripOrNote(wire: unknown, paths: readonly Path[], strips: boolean): unknown {
  if (strips) return without(wire, paths);
  if (paths.length > 0) encoding.undeclared = paths;
  return wire;
}

function declaredBy(schema: StandardSchemaV1): DeclaredMembers | undefined {
  const { jsonSchema } = schema["~standard"] as Partial<StandardJSONSchemaV1.Props>;
  // With these, zod, valibot and arktype omit what JSON Schema cannot express.
  const fallback = ({ base }: { readonly base: unknown }): unknown => base;
  const libraryOptions = { unrepresentable: "any", errorMode: "ignore", fallback };
  try {
    const document = jsonSchema?.input({ target: "draft-2020-12", libraryOptions });
    return document && new DeclaredMembers(document);
  } catch {
    return undefined;
  }
}
