/**
 * The types that `openGanglion` returns. Only `tsc` checks this file, because vitest removes the types.
 */
import { describe, expectTypeOf, test } from "vitest";
import type { NatsGanglion } from "../../../src/brokers/nats/index.ts";
import type { Ganglion } from "../../../src/core/ganglion.ts";
import type { MulticastGanglion } from "../../../src/ganglion/multicast/index.ts";
import type { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import type { PubSubGanglion } from "../../../src/ganglion/pubsub/index.ts";
import { type OpenOptions, openGanglion } from "../../../src/plexus/open-ganglion.ts";

type Body = (port: number, text: string, options: OpenOptions) => unknown;

/** `body` is only compiled, never called. */
function compiled(body: Body): Body {
  return body;
}

describe("openGanglion", () => {
  test("gives the ganglion of the URL's scheme", () => {
    compiled((port) => {
      expectTypeOf(
        openGanglion(`pair://127.0.0.1:${port}?bind`),
      ).resolves.toEqualTypeOf<PairGanglion>();
      expectTypeOf(openGanglion("pair+ipc:///a")).resolves.toEqualTypeOf<PairGanglion>();
      expectTypeOf(openGanglion("pubsub://h:1")).resolves.toEqualTypeOf<PubSubGanglion>();
      expectTypeOf(openGanglion("pubsub+ipc:///a")).resolves.toEqualTypeOf<PubSubGanglion>();
      expectTypeOf(openGanglion("multicast://")).resolves.toEqualTypeOf<MulticastGanglion>();
      expectTypeOf(openGanglion("nats://h")).resolves.toEqualTypeOf<NatsGanglion>();
    });
  });

  test("returns the general type for a URL that is known only at run time", () => {
    compiled((_, text) => {
      expectTypeOf(openGanglion(text)).resolves.toEqualTypeOf<Ganglion>();
    });
  });

  test("takes the options of the scheme, and no others", () => {
    const calls = compiled((_, text, options) => [
      openGanglion("pair://h:1", { queue: { limit: 5 } }),
      openGanglion("pubsub://h:1", { subscribersMax: 5 }),
      openGanglion("nats://h", { stream: { name: "BREWERY" } }),
      openGanglion(text, options),
      openGanglion(text, { stream: { name: "BREWERY" } }),
      // @ts-expect-error -- a pair has no stream
      openGanglion("pair://h:1", { stream: { name: "BREWERY" } }),
      // @ts-expect-error -- nor subscribers
      openGanglion("pair+ipc:///a", { subscribersMax: 5 }),
      // @ts-expect-error -- the URL has the address
      openGanglion("pubsub://h:1", { bind: { host: "h", port: 1 } }),
      // @ts-expect-error -- no scheme has this option
      openGanglion(text, { colour: "amber" }),
    ]);
    expectTypeOf(calls).toBeFunction();
  });
});
