import { expect, test } from "vitest";
import { nextImmediate } from "../../io/immediate.ts";
import { SessionLink } from "./link.ts";

/** A link whose frames are collected. */
function openLink() {
  const owner = { arrived: () => undefined, controlArrived() {}, noticeReceived() {} };
  const link = new SessionLink(owner, { name: "queue", queue: {}, queueBytesMax: 1_000 });
  const frames: Uint8Array[] = [];
  link.connect({ send: (frame: Uint8Array) => void frames.push(frame) } as never, 0);
  return { link, frames };
}

test.for([
  { hasReceived: false, frameCount: 2 },
  { hasReceived: true, frameCount: 3 },
])(
  "the first record of a tick leaves at once, and 100 awaited ones take $frameCount frames",
  async ({ hasReceived, frameCount }) => {
    const [{ link, frames }, peer] = [openLink(), openLink()];
    // A connection begins with a ping.
    await nextImmediate();
    await nextImmediate();
    for (const each of [frames, peer.frames]) each.length = 0;
    peer.link.session.sendNotice("hello");
    await nextImmediate();
    if (hasReceived) for (const frame of peer.frames) link.session.receive(frame);
    for (let count = 0; count < 100; count++) {
      link.session.sendNotice("text");
      await Promise.resolve();
      expect(frames.length).toBeGreaterThan(0);
    }
    await nextImmediate();
    expect(frames).toHaveLength(frameCount);
  },
);
