import { ClientIds } from "../../../src/ganglion/websocket/client-ids.ts";
import { ControlGuard } from "../../../src/ganglion/websocket/control-guard.ts";
import { Grant } from "../../../src/ganglion/websocket/permissions.ts";
import {
  clientNoticeShape,
  type Hello,
  helloShape,
  readJson,
} from "../../../src/protocol/websocket/handshake.ts";
import { Session } from "../../../src/protocol/websocket/session.ts";
import { messageTarget } from "../message-target.ts";
import { asciiTokens, type FuzzTarget, hexTokens } from "../target.ts";
import { callFrame } from "./call-frame.ts";
import { keptMessage } from "./kept-message.ts";

/** One frame, for a session with an unacknowledged message. Every other delivery pauses it. */
export const session: FuzzTarget = messageTarget({
  dictionary: hexTokens(
    "010100",
    "02",
    "030161",
    "04",
    "05010200",
    "06000000",
    "0700000000",
    "080111",
    "09027b7d",
  ),
  decode(frame) {
    const events: unknown[] = [];
    const record = (event: unknown): boolean => events.push(event) % 2 === 0;
    const receiver = new Session({
      wrote: () => {},
      deliver: record,
      deliverControl: record,
      noticeReceived: record,
      acknowledged: () => record("acknowledged"),
    });
    receiver.connect(0, 64);
    receiver.send({ topic: "a", label: undefined, fields: undefined, payload: new Uint8Array(1) });
    receiver.takeFrame();
    receiver.receive(frame);
    while (receiver.isPaused) receiver.resume();
    return { events, reply: receiver.takeFrame() };
  },
});

export const json: FuzzTarget = messageTarget({
  dictionary: asciiTokens(
    '"subscribe":',
    '"sync":',
    '"isNode":',
    '"__proto__":',
    "[]",
    "null",
    "-1",
    "1e99",
  ),
  decode: (bytes) => {
    const shape = { ...helloShape, ...clientNoticeShape };
    const hello = readJson<Hello>(new TextDecoder().decode(bytes), shape);
    // Unknown members are ignored, and may be nested too deeply to compare.
    return Object.entries(hello).filter(([name]) => Object.hasOwn(shape, name));
  },
});

const grants = [new Grant({ receive: ["a.>"] }, true), Grant.all(false), Grant.all(true)];

/** A control message or a call frame, from clients with few, many and all permissions. */
export const guard: FuzzTarget = messageTarget({
  dictionary: [...keptMessage.dictionary, ...callFrame.dictionary],
  decode: (bytes) =>
    grants.map((grant) => {
      const events: unknown[] = [];
      const record = (event: unknown): void => void events.push(event);
      const permitted = new ControlGuard({
        grant,
        ids: grant.isTrusted ? undefined : new ClientIds("secret", undefined, record),
        name: "1111111111111111",
        serverName: "2222222222222222",
        respond: record,
        used: record,
        refused: record,
      }).incoming(bytes);
      return { permitted, events };
    }),
});
