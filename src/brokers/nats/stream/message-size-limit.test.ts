import { expect, test } from "vitest";
import { MessageSizeLimit } from "./message-size-limit.ts";

// Found with nats-server 2.9.10 and 2.15.1: longer ones leave the stream empty.
test.each([
  [{ max_bytes: 1_000 }, "o.a", 963],
  [{ max_bytes: 1_000 }, "ö.ä", 961],
  [{ max_bytes: 1_000, max_msg_size: 100 }, "o.a", 100],
  [{ max_bytes: -1, max_msg_size: -1 }, "o.a", Number.POSITIVE_INFINITY],
  [{ max_bytes: 10 }, "o.a", 0],
])("a stream with %j keeps messages to %s of up to %d bytes", (config, subject, longest) => {
  const capacity = new MessageSizeLimit(config);
  expect(capacity.for(subject)).toBe(longest);
  expect([capacity.fits(subject, longest), capacity.fits(subject, longest + 1)]).toEqual([
    true,
    longest === Number.POSITIVE_INFINITY,
  ]);
});
