/** Refuses a change of a setting that would leave the programs that follow it without a value. */
import type { SchemaText } from "../../codec/schema.ts";
import { judgeSchema } from "../../codec/schema-verdict.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import type { FollowerVersion } from "../../inspect/network/why/followers.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { DurableValue } from "../store/durable-changes.ts";
import { clientsOf } from "./follower-advice.ts";
import type { RefusingPrograms } from "./refusing-programs.ts";
import { Rejection } from "./rejection.ts";
import type { ServedType } from "./served-type.ts";
import { codecOf } from "./verdicts.ts";

type Reader = Pick<FollowerVersion, "schema" | "acceptsMismatch">;

/**
 * Only a follower that may write the type counts, so that a read token cannot block the writers.
 * @throws {Rejection} (rejects) if each of them would refuse the value, unless all refuse the present one too.
 */
export function checkFollowers(
  type: ServedType,
  value: DurableValue,
  refusing: RefusingPrograms,
): Wait {
  const readers: Reader[] = [
    ...type.runningFollowers.filter((each) =>
      clientsOf(each, value.key).some(({ mayWrite }) => mayWrite),
    ),
    ...type.subscribers.map(({ schema, kept }) => ({
      schema,
      acceptsMismatch: kept && kept.acceptsMismatch,
    })),
  ];
  const ids = readers.map(({ schema }) => idOf(schema));
  if (ids.length === 0 || ids.includes(idOf(value.schema))) return undefined;
  return Promise.all(readers.map((each) => objectionOf(each, type, value))).then((objections) => {
    if (objections.includes(undefined)) return;
    const without = refusing.of(type.topic).get(value.key ?? "") ?? [];
    const loser = ids.findIndex((id) => !without.some(({ schema }) => idOf(schema) === id));
    if (loser < 0) return;
    const what = `nothing was stored, because the programs that follow ${type.topic} would refuse this`;
    throw new Rejection("invalid", `${what}: ${objections[loser]}`);
  });
}

function idOf(schema: SchemaText | undefined): string | undefined {
  return schema && idOfSchema(schema);
}

/** @returns Undefined if the reader takes the value, or if the server cannot tell. */
async function objectionOf(
  { schema, acceptsMismatch }: Reader,
  type: ServedType,
  { payload, schema: written }: DurableValue,
): Promise<string | undefined> {
  if (schema === undefined) return undefined;
  const codec = await codecOf(type.topic, schema).catch(() => undefined);
  const verdict = codec && written && judgeSchema(codec, written);
  const finding = verdict?.findingOf?.(payload) ?? verdict;
  if (finding?.kind === "mismatch" && !acceptsMismatch) {
    const { path, reason } = finding.obstacle;
    return path === "" ? reason : `at ${path}, ${reason}`;
  }
  // Such a payload has no meaning without its writer's schema.
  return verdict?.decode ? undefined : await type.misfitOf(payload, schema);
}
