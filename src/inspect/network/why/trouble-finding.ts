/** Maps an incident that a program reports about a type to a finding. */
import type { Trouble } from "../network.ts";
import type { Finding } from "./finding.ts";
import { ageOf } from "./topic-snapshot.ts";
import { ageText } from "./traffic.ts";

type Meaning = Pick<Finding, "cause" | "text" | "remedy">;

/** @param side The role of the program that reported the incident. */
export function troubleFinding(
  trouble: Trouble,
  side: "sending" | "receiving" | "responding",
  name: string,
  topic: string,
): Omit<Finding, "state"> | undefined {
  const meanings = sides[side];
  if (!Object.hasOwn(meanings, trouble.what)) return undefined;
  const meaning = meanings[trouble.what]?.(trouble, name, topic);
  if (meaning === undefined) return undefined;
  const { message, count } = trouble;
  const when = `${count === 1 ? "once" : `${count.toLocaleString("en")} times`}, the last time ${ageText(ageOf(trouble))}`;
  const evidence = message === "" ? when : `${message} (${when})`;
  return { ...meaning, evidence };
}

type Meanings = Readonly<
  Record<string, (trouble: Trouble, name: string, topic: string) => Meaning | undefined>
>;

const sending: Meanings = {
  "transmit-failed": (_, name, topic) => ({
    cause: "not-sent",
    text: `${name} could not send ${topic}`,
    remedy: "transmit rejects with this error: await it, and check the value",
  }),
  unsendable: (_, name, topic) => ({
    cause: "not-sent",
    text: `${name} could not send a message of ${topic}`,
    remedy: "check messageBytesMax of both programs, which limits the size of a message",
  }),
  refused: (_, name, topic) => ({
    cause: "permission",
    text: `The server does not let ${name} send ${topic}`,
    remedy: "permit its user to publish to the subject",
  }),
  "queue-full": (trouble, name, topic) => sendQueue(trouble, name, topic),
  "timed-out": (trouble, name, topic) => sendQueue(trouble, name, topic),
};

function sendQueue(trouble: Trouble, name: string, topic: string): Meaning | undefined {
  if (trouble.isAtReactant === true) return undefined;
  return {
    cause: "queue",
    text: `A queue at ${name} is full, so messages of ${topic} are dropped`,
    remedy: "the receiver is gone or too slow: send less, or give the queue a higher limit",
  };
}

const receiving: Meanings = {
  undecodable: (_, name, topic) => ({
    cause: "undecodable",
    text: `${name} gets messages of ${topic}, and cannot decode them`,
    remedy: "give both programs the same codec with the same schema or key",
  }),
  "reactant-failed": (_, name, topic) => ({
    cause: "reactant-fails",
    text: `${name} gets ${topic}, and its reactant throws`,
    remedy: "fix the reactant; its errors are incidents, and warnings on standard error",
  }),
  "queue-full": (trouble, name, topic) => reactantQueue(trouble, name, topic),
  "timed-out": (trouble, name, topic) => reactantQueue(trouble, name, topic),
  // Only a server reports a connection failure for a single type.
  "connection-failed": (_, name, topic) => ({
    cause: "permission",
    text: `The server does not let ${name} listen to ${topic}`,
    remedy: "permit its user to subscribe to the subject",
  }),
};

const responding: Meanings = {
  ...receiving,
  "reactant-failed": (_, name, topic) => ({
    cause: "reactant-fails",
    text: `${name} gets requests of ${topic}, and its handler throws`,
    remedy: "fix the handler; its errors are incidents, and warnings on standard error",
  }),
};

const sides = { sending, receiving, responding };

function reactantQueue(trouble: Trouble, name: string, topic: string): Meaning | undefined {
  if (trouble.isAtReactant !== true) return undefined;
  return {
    cause: "queue",
    text: `The reactant of ${name} is too slow: its queue is full, and messages of ${topic} are dropped`,
    remedy: "make it faster, give it concurrency, or give the queue a higher limit",
  };
}
