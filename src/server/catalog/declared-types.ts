/** The types that a gateway is given as neurons and questions, in the form of announced ones. */
import type { Neuron } from "../../core/neuron.ts";
import type { Question } from "../../core/question.ts";
import { identityOf } from "../../core/schema-identity.ts";
import { checkPattern, matches } from "../../core/topic.ts";
import type { NetworkType, TypeListener, TypeSender } from "../../inspect/network/network.ts";
import { hasFunctions, wrongArgument } from "../../util/checks/arguments.ts";
import { UsageError } from "../../util/errors.ts";

export interface Declaration {
  readonly neuron: Neuron;
  /** Present if the neuron is a request. */
  readonly question?: Question | undefined;
}

/** The `node` of the listener that stands for a declaration. It is no program, and receives nothing. */
export const declaredNode = "declared";

export const idleListener: TypeListener = {
  node: declaredNode,
  schema: undefined,
  answerTopic: undefined,
  reactantCount: 0,
  deliveredCount: 0,
  waitingCount: 0,
  busyMs: undefined,
  withheldFrom: [],
};

/**
 * @returns The declarations by topic.
 * @throws {UsageError} if an element is no type, or a topic has two definitions.
 */
export function declarationsOf(types: readonly (Neuron | Question)[]): Map<string, Declaration> {
  const byTopic = new Map<string, Declaration>();
  for (const each of types.flatMap(partsOf)) {
    const { name } = each.neuron;
    const known = byTopic.get(name) ?? each;
    // The request of a question may be given as a neuron too.
    const [merged, reversed] = [
      { ...known, ...each },
      { ...each, ...known },
    ];
    if (JSON.stringify(listenerOf(merged)) !== JSON.stringify(listenerOf(reversed)))
      throw new UsageError(`the types have two definitions of ${name}; give only one`);
    byTopic.set(name, merged);
  }
  return byTopic;
}

/** The types that match a pattern, as a network without programs has them. @throws {UsageError} */
export function networkTypesOf(
  types: readonly (Neuron | Question)[],
  pattern: string,
): (NetworkType & Pick<Neuron, "mismatch">)[] {
  checkPattern(pattern);
  return [...declarationsOf(types).values()]
    .filter(({ neuron }) => matches(pattern, neuron.name))
    .map((declaration) => ({
      ...networkTypeOf(declaration),
      mismatch: declaration.neuron.mismatch,
    }));
}

/** @param used What programs announce. The declaration overrides their versions of the type. */
export function networkTypeOf(declaration: Declaration, used?: NetworkType): NetworkType {
  const listener = listenerOf(declaration);
  const { schema, kept } = listener;
  const overridden = <Use extends TypeSender | TypeListener>(use: Use): Use => ({
    ...use,
    ...(schema && { schema }),
    ...(kept && { kept }),
  });
  return {
    topic: declaration.neuron.name,
    perSecond: undefined,
    lastSent: undefined,
    ...used,
    senders: used?.senders.map(overridden) ?? [],
    listeners: [listener, ...(used?.listeners.map(overridden) ?? [])],
    schema: schema ?? used?.schema,
    ...(kept && { kept }),
  };
}

export function listenerOf({ neuron, question }: Declaration): TypeListener {
  const { isKept, hasKeys, keyField, isDurable, staleAfterMs } = neuron;
  return {
    ...idleListener,
    schema: identityOf(neuron.codec).schema,
    kept: isKept && { hasKeys, keyField, isDurable, staleAfterMs, keyCount: 0 },
    answerTopic: question?.answered.name,
    requestKeyField: question?.keyField,
    answerSchema: question && identityOf(question.answered.codec).schema,
    failureSchema: question?.failure && identityOf(question.failure).schema,
  };
}

function partsOf(type: Neuron | Question): Declaration[] {
  if (isNeuron(type)) return [{ neuron: type }];
  if (!hasFunctions(type, ["failedWith"]))
    throw wrongArgument("an element of the option types", type, "a Neuron or a Question");
  return [{ neuron: type.asked, question: type }, { neuron: type.answered }];
}

/** Checks the shape, because a module of types may have its own copy of plexo. */
function isNeuron(type: Neuron | Question): type is Neuron {
  return hasFunctions(type as Neuron, ["keyOf"]) && "codec" in type;
}
