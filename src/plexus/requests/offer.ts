/**
 * The offer by which a plexus announces a request type that it handles. Only control messages carry
 * it.
 */

import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import { CodecError } from "../../util/errors.ts";

/** The member names are those on the wire. */
export interface Offer {
  /** The request topic. */
  readonly topic: string;
  /** The reply topic. */
  readonly answer: string;
  /**
   * True if the responder accepts call frames. Otherwise it needs notes, the protocol of plexo 0.2.
   */
  readonly hasSessions: boolean;
  /** See `AnswerOptions`. */
  readonly silenceMsMax: number | undefined;
}

/** Its topic is `answersTopic`. */
export const offersNeuron: Neuron<Offer> = new Neuron(
  "Answers",
  new Namespace("$plexo"),
  {
    name: "json",
    encode: (offer) => new TextEncoder().encode(JSON.stringify(offer)),
    decode: (bytes) => {
      const given = JSON.parse(new TextDecoder().decode(bytes)) as Partial<Offer>;
      const { topic, answer, hasSessions, silenceMsMax } = given;
      if (typeof topic !== "string" || typeof answer !== "string") {
        throw new CodecError(`an offer in ${answersTopic} lacks a topic`);
      }
      return {
        topic,
        answer,
        hasSessions: hasSessions === true,
        silenceMsMax: typeof silenceMsMax === "number" ? silenceMsMax : undefined,
      };
    },
  },
  { keep: ({ topic }) => topic },
);
