/** Maps control messages to their NATS subjects; see `Subjects.controlSubjectOf`. */
import type { ControlMedium } from "../shared/control-medium.ts";
import type { NatsLink, NatsSubscription } from "./link.ts";
import type { Subjects } from "./subjects.ts";

export function controlMediumOf(link: NatsLink, subjects: Subjects): ControlMedium {
  return {
    names: { server: "the NATS server", limit: "max_payload of the NATS server" },
    prefix: subjects.prefix,
    get isConnected() {
      return link.isConnected;
    },
    get isOpen() {
      return link.isConnected && !link.isClosing;
    },
    get messageBytesMax() {
      return link.messageBytesMax;
    },
    nameOf: (subject) => subjects.controlSubjectOf(subject),
    subscribe(target, listener) {
      const subscription: NatsSubscription = {
        subject: subjects.controlSubjectOf(target),
        queue: listener.group,
        isCoverable: listener.toleratesDuplicates,
        callback: (error, message) => {
          if (error === null)
            listener.receive(subjects.topicOfControl(message.subject), message.data);
        },
        denied: (cause) => listener.denied(cause),
      };
      link.subscribe(subscription);
      return () => void link.unsubscribe(subscription);
    },
    publish: (topic, frame) => link.publishUncounted(subjects.controlSubjectOf(topic), frame, {}),
    flushed: () => link.flushed(),
  };
}
