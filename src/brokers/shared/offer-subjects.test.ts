import { expect, onTestFinished, test } from "vitest";
import { BroadcastFrames } from "../../ganglion/control/broadcast-frames.ts";
import { decodeKeptMessage, encodeKeptMessage } from "../../protocol/kept/control-codec.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import type { ControlMedium } from "./control-medium.ts";
import { relaySubjectOf, subjectOf, toSenders, toSubscribers } from "./control-subjects.ts";
import { OfferSubjects } from "./offer-subjects.ts";

const from = "00000000000000ff";
const responders = subjectOf(answersTopic, toSenders);
const requesters = subjectOf(answersTopic, toSubscribers);

test.each(["beforeMessage", "respondsTo"] as const)(
  "after too many topics in %s, a program meets all requesters and all responders",
  (method) => {
    const published: unknown[] = [];
    const medium = { subscribe: () => () => {} } as unknown as ControlMedium;
    const offers = new OfferSubjects(medium, new BroadcastFrames(from), {
      plexusId: () => from,
      publish: (subject, frame) =>
        void published.push([subject, decodeKeptMessage(frame.subarray(16))?.kind]),
    });
    onTestFinished(offers.subscribe(responders, { receive: () => {}, denied: () => {} }));
    const follow = { topic: answersTopic, from, hops: 0, number: 1, leaseMs: 1, isNew: false };
    offers.broadcast(answersTopic, encodeKeptMessage({ kind: "follow", ...follow, keys: ["a"] }));
    for (let index = 0; index <= 100; index += 1) offers[method](`dev.Job${index}.json`);
    expect(published).toContainEqual([relaySubjectOf(requesters), "query"]);
    expect(published).toContainEqual([relaySubjectOf(responders), "follow"]);
  },
);
