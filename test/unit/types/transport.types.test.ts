/**
 * What a transport must be given, such as a carrier for control messages. Only `tsc` checks this file,
 * because vitest removes the types.
 */
import { describe, expectTypeOf, test } from "vitest";
import type { Ganglion } from "../../../src/core/ganglion.ts";
import type { Neuron } from "../../../src/core/neuron.ts";
import type { Talk } from "../../../src/core/talk.ts";
import type { CallLink } from "../../../src/ganglion/control/connection-calls.ts";
import { ConnectionCalls } from "../../../src/ganglion/control/connection-calls.ts";
import {
  ConnectionControl,
  type ControlLink,
} from "../../../src/ganglion/control/connection-control.ts";
import { CustomGanglion } from "../../../src/ganglion/custom.ts";
import { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import { TransportGanglion, WireSynapse } from "../../../src/ganglion/transport.ts";

/** Implements every abstract member except `plexusTalk`. */
abstract class DataOnly extends TransportGanglion {
  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): WireSynapse {
    return new WireSynapse(topic, neuron, this);
  }
  protected override offer(): undefined {}
  protected override receivers(): undefined {}
  protected override isReady(): boolean {
    return true;
  }
  protected override async flushed(): Promise<void> {}
  protected override async shut(): Promise<void> {}
  override ref(): void {}
  override unref(): void {}
}

describe("a transport", () => {
  test("does not compile without a carrier for control messages", () => {
    // @ts-expect-error -- plexusTalk is missing
    class Missing extends DataOnly {}
    class Absent extends DataOnly {
      // @ts-expect-error -- undefined is not a carrier
      protected override get plexusTalk(): undefined {
        return undefined;
      }
    }
    expectTypeOf([Missing, Absent]).toBeArray();
  });

  test("can use the carrier over connections with links of its own", () => {
    class OverConnections extends DataOnly {
      readonly #links = new Map<string, ControlLink & CallLink>();
      readonly #control = new ConnectionControl(
        "own id",
        {
          sources: () => this.#links.values(),
          linkTo: (peerId) => this.#links.get(peerId),
          isOpening: () => false,
        },
        new ConnectionCalls(this.carrierHost, {
          linkTo: (peerId) => {
            const link = this.#links.get(peerId);
            return link && { link, outbox: undefined };
          },
        }),
        (topic, cause) => this.droppedElsewhere("unsendable", topic, cause),
      );

      protected override get plexusTalk(): Talk {
        return this.#control;
      }
    }
    expectTypeOf<OverConnections>().toExtend<Ganglion>();
  });

  test("inherits a carrier from CustomGanglion", () => {
    class OverMessages extends CustomGanglion {}
    expectTypeOf<OverMessages>().toExtend<Ganglion>();
  });
});

test("a custom ganglion needs a function that sends", () => {
  expectTypeOf(() => new CustomGanglion({ send: () => {} })).toBeFunction();
  // @ts-expect-error -- nothing sends
  void (() => new CustomGanglion({}));
});

test("a pair either binds or connects", () => {
  const address = { host: "127.0.0.1", port: 5580 };
  expectTypeOf(() => new PairGanglion({ bind: address })).toBeFunction();
  expectTypeOf(() => new PairGanglion({ connect: address })).toBeFunction();
  // @ts-expect-error -- neither of the two
  void (() => new PairGanglion({}));
  // @ts-expect-error -- both
  void (() => new PairGanglion({ bind: address, connect: address }));
});
