/**
 * Implements `Requests`, request/reply with non-plexo clients, with a NATS service and an inbox.
 */
import type { Requests } from "../../core/native-requests.ts";
import type { DataPlane } from "./data-plane.ts";
import type { NatsLink } from "./link.ts";
import type { ReplyInbox } from "./reply-inbox.ts";
import { NatsService } from "./service.ts";
import type { Subjects } from "./subjects.ts";

export interface RequestsParts {
  readonly link: NatsLink;
  readonly subjects: Subjects;
  readonly dataPlane: DataPlane;
  readonly replies: ReplyInbox;
  readonly hasStream: boolean;
}

export function requestsOf({
  link,
  subjects,
  dataPlane,
  replies,
  hasStream,
}: RequestsParts): Requests {
  // A stream acknowledges each request, and the client would mistake that ack for the reply.
  const service = hasStream ? undefined : new NatsService(link, subjects);
  const hearAll = (topic: string): (() => void) => dataPlane.hearAll?.(topic) ?? ((): void => {});
  return {
    repliesToMessages: !hasStream,
    hearAll,
    take: (topic, endpoint) => {
      const unsubscribe = hearAll(topic);
      const stopServing = service?.addEndpoint(topic, endpoint);
      return async () => {
        unsubscribe();
        await stopServing?.();
      };
    },
    openInbox: () => replies.open(),
    expect: (topic, number, handler) => replies.expect(topic, number, handler),
    request: (subject, payload, marks, handler) =>
      replies.request(subject, payload, marks, handler),
  };
}
