/**
 * Prepares a value for sending with a Standard Schema. The receiver runs the schema on what is
 * sent, so the sender runs it too, and refuses a value that would arrive as another one.
 */
import type { StandardJSONSchemaV1, StandardSchemaV1 } from "@standard-schema/spec";
import { isMembers, isSame } from "../../util/collections/is-same.ts";
import { encoding, type Path } from "../../util/encoding-context.ts";
import { CodecError } from "../../util/errors.ts";
import { instances } from "../../util/plain-instances.ts";
import { subclassReason } from "../../util/subclasses.ts";
import { describe } from "../../util/text/describe-value.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { Validate } from "../codec.ts";
import { DeclaredMembers } from "./declared-members.ts";
import { checkOwnMembers, type OmissionOptions, omitByDocument, omitByOutput } from "./omission.ts";
import {
  type Change,
  Differences,
  isClose,
  lostSubclassIn,
  partAt,
  without,
  withPart,
} from "./round-trip.ts";
import { encodeByZod, hasZodCodec, isByZodCodec, mayConvert } from "./schema-inspection.ts";
import { validateWith } from "./standard-schema.ts";
import { pointerOf, validationError } from "./validation-error.ts";

type Convert = (value: unknown) => unknown;

/** The libraries whose output lacks the undeclared members. Others may return their input. */
const strippingVendors = new Set(["zod", "valibot"]);

export interface SenderOptions {
  readonly validate: Validate;
  readonly toWire: Convert | undefined;
  readonly stripUndeclared: boolean | undefined;
}

/** One per codec. Create it at the first message, when the schema's lazy parts are defined. */
export class SchemaSender {
  readonly #schema: StandardSchemaV1;
  readonly #options: SenderOptions;
  /** From the schema's output to its input. */
  readonly #inverse: Convert | undefined;
  readonly #runsSchema: boolean;
  readonly #mayConvert: boolean;
  /** Set if the schema's output does not show the undeclared members. */
  readonly #declared: DeclaredMembers | undefined;
  readonly #omission: OmissionOptions;

  constructor(schema: StandardSchemaV1, options: SenderOptions) {
    const { validate, toWire, stripUndeclared } = options;
    this.#schema = schema;
    this.#options = options;
    this.#inverse = toWire ?? (hasZodCodec(schema) ? (value) => this.#encode(value) : undefined);
    const receiverConverts = validate === "receive" || hasZodCodec(schema);
    this.#mayConvert = mayConvert(schema);
    const runsSchema = validate === "both" || (receiverConverts && this.#mayConvert);
    const outputShowsThem = runsSchema && strippingVendors.has(schema["~standard"].vendor);
    const strips = stripUndeclared !== false;
    this.#declared = strips && !outputShowsThem ? declaredBy(schema) : undefined;
    // Without a JSON Schema, only the schema's output shows what it declares.
    this.#runsSchema = runsSchema || (strips && receiverConverts && this.#declared === undefined);
    const check = validate === "both" ? (wire: unknown) => this.check(wire) : undefined;
    this.#omission = { stripUndeclared, check };
  }

  /** Returns the data to encode. @throws {CodecError} */
  toWire(value: unknown): unknown {
    const { validate, toWire } = this.#options;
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
    if (this.#declared !== undefined) wire = omitByDocument(wire, this.#declared, this.#omission);
    if (!this.#runsSchema) return wire;
    let output: unknown;
    try {
      output = this.check(wire);
    } catch (cause) {
      if (validate === "both") throw failure ?? cause;
      return wire;
    }
    try {
      if (isMembers(wire) && wire === instances.sent)
        checkOwnMembers(wire, Object.keys(output ?? {}), []);
      const given = this.#inverse === undefined ? wire : value;
      // Only a conversion creates instances.
      const lost = this.#inverse && lostSubclassIn(value, output);
      if (lost !== undefined)
        throw validationError({ subject: "value", pointer: "", reason: subclassReason(lost) });
      if (isInput || isSame(given, output)) return wire;
      encoding.isConverted = true;
      return this.#judge(given, wire, output, failure);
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
    // The usual difference, and the only one of programs that send rows.
    const hasOnlyLost = differences.changes.length === 0 && !differences.mayBeRenamed;
    if (hasOnlyLost && wire === value) return this.#omit(wire, differences.lost, output, output);
    // What `toWire` leaves out is not sent.
    const isSent = (path: Path): boolean => partAt(wire, path) !== undefined;
    const changes = [...differences.changes];
    const lost = differences.lost.filter(isSent);
    const isRenamed =
      this.#mayConvert && differences.mayBeRenamed && this.#reads(lost, wire, output);
    if (isRenamed) changes.push(...lost.map((path) => ({ path, isReshaped: true })));
    const inverse = this.#inverse ?? ((same) => same);
    const again = changes.length > 0 ? this.#tryCheck(() => inverse(output)) : undefined;
    if (changes.length > 0) {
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
    // A changed part, such as a Map, can hide lost members.
    const mayHideSome = this.#options.toWire !== undefined && again !== undefined;
    if (lost.length === differences.lost.length && !mayHideSome)
      return this.#omit(wire, lost, output, output);
    // The inverse may have moved or left out a lost member, so compare in the form that is sent.
    const kept = inverse(output);
    return this.#omit(wire, new Differences(wire, kept).lost, output, kept);
  }

  /** @param kept What the schema keeps of `wire`, in the same form. */
  #omit(wire: unknown, lost: readonly Path[], output: unknown, kept: unknown): unknown {
    if (this.#omission.stripUndeclared === false) return wire;
    const paths = this.#mayConvert ? this.#unread(lost, wire, output) : lost;
    return omitByOutput(wire, paths, kept, this.#omission);
  }

  /**
   * The members on which the output does not depend. A transform consumes others, as when it upgrades
   * an old shape. It bisects by name, so that many rows need no more runs than one.
   */
  #unread(paths: readonly Path[], wire: unknown, output: unknown): readonly Path[] {
    if (!this.#reads(paths, wire, output)) return paths;
    const nameOf = (path: Path): string => `${path.length} ${path.at(-1)}`;
    const names = [...new Set(paths.map(nameOf))];
    if (names.length === 1) return [];
    const firstNames = new Set(names.slice(0, names.length / 2));
    const first = paths.filter((path) => firstNames.has(nameOf(path)));
    const second = paths.filter((path) => !firstNames.has(nameOf(path)));
    const unread = this.#unread(first, wire, output);
    return [...unread, ...this.#unread(second, without(wire, unread), output)];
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
    if (other === undefined) return true;
    if (isSame(output, other)) return false;
    // A generated default differs in each run.
    const rerun = this.check(wire);
    const { changes, lost } = new Differences(output, other);
    return [...changes.map(({ path }) => path), ...lost].some((path) =>
      isSame(partAt(output, path), partAt(rerun, path)),
    );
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

/** True if the schema has a JSON Schema that shows which objects are loose. That of valibot does not. */
export function describesMembers({ "~standard": standard }: StandardSchemaV1): boolean {
  return "jsonSchema" in standard && standard.vendor !== "valibot";
}

function declaredBy(schema: StandardSchemaV1): DeclaredMembers | undefined {
  if (!describesMembers(schema)) return undefined;
  const { jsonSchema } = schema["~standard"] as Partial<StandardJSONSchemaV1.Props>;
  // With these, zod and arktype omit what JSON Schema cannot express.
  const fallback = ({ base }: { readonly base: unknown }): unknown => base;
  const libraryOptions = { unrepresentable: "any", fallback };
  try {
    const document = jsonSchema?.input({ target: "draft-2020-12", libraryOptions });
    return document && new DeclaredMembers(document);
  } catch {
    return undefined;
  }
}
