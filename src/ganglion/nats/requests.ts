/**
 * Implements `Requests`, request/reply with non-plexo clients, with a NATS service and an inbox.
 */
import type { Requests } from "../requests.ts";
import type { NatsLink } from "./link.ts";
import type { NatsReplies } from "./replies.ts";
import { NatsService } from "./service.ts";
import type { Subjects } from "./subjects.ts";
import type { Traffic } from "./traffic.ts";

export interface RequestsParts {
  readonly link: NatsLink;
  readonly subjects: Subjects;
  readonly traffic: Traffic;
  readonly replies: NatsReplies;
  readonly hasStream: boolean;
}

export function requestsOf({
  link,
  subjects,
  traffic,
  replies,
  hasStream,
}: RequestsParts): Requests {
  // A stream acknowledges each request, and the client would mistake that ack for the reply.
  const service = hasStream ? undefined : new NatsService(link, subjects);
  const hearAll = (topic: string): (() => void) => traffic.hearAll?.(topic) ?? ((): void => {});
  return {
    repliesToMessages: !hasStream,
    hearAll,
    take: (topic, endpoint) => {
      const stopHearing = hearAll(topic);
      const stopServing = service?.take(topic, endpoint);
      return async () => {
        stopHearing();
        await stopServing?.();
      };
    },
    openInbox: () => replies.open(),
    expect: (topic, number, taker) => replies.expect(topic, number, taker),
    request: (subject, payload, marks, taker) => replies.request(subject, payload, marks, taker),
  };
}
