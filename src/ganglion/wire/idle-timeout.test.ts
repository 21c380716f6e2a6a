import { expect, test } from "vitest";
import { outcomeOf } from "../../../test/support/notebook.ts";
import { until } from "../../testing/until.ts";
import { TransportError } from "../../util/errors.ts";
import { type WatchedLink, withIdleTimeout } from "./idle-timeout.ts";

const never = new Promise<void>(() => {});

/** A link, and how often it was looked at. */
class Link implements WatchedLink {
  readonly remote = "127.0.0.1:5580";
  readonly isPlexoPeer: boolean;
  readonly isPaused: boolean;
  readonly #goesOn: boolean;
  looks = 0;

  constructor({ isPlexoPeer = false, isPaused = false, goesOn = false } = {}) {
    this.isPlexoPeer = isPlexoPeer;
    this.isPaused = isPaused;
    this.#goesOn = goesOn;
  }

  get traffic(): string {
    this.looks += 1;
    return this.#goesOn ? `${this.looks}` : "0";
  }
}

test("settles like the promise it waits for", async () => {
  const link = new Link();
  await withIdleTimeout(Promise.resolve(), () => link, 1);
  const failure = new TransportError("no such port");
  await expect(withIdleTimeout(Promise.reject(failure), () => link, 1)).rejects.toBe(failure);
});

test("rejects if a foreign peer neither answers nor reads", async () => {
  const link = new Link();
  await expect(withIdleTimeout(never, () => link, 1)).rejects.toThrow(
    /^the peer at 127\.0\.0\.1:5580 has neither answered nor read anything for 1 ms/,
  );
});

test("rejects if a slow receiver here prevents reading the answer", async () => {
  const link = new Link({ isPlexoPeer: true, isPaused: true });
  await expect(withIdleTimeout(never, () => link, 1)).rejects.toThrow(
    /^a slow reactant has paused reading for 1 ms/,
  );
});

test.each([
  ["a foreign peer that is slow, but goes on", { goesOn: true }],
  ["a plexo peer, which the heartbeat times out", { isPlexoPeer: true }],
])("waits for %s", async (_, options) => {
  const link = new Link(options);
  const waiting = withIdleTimeout(never, () => link, 1);
  await until("it was looked at a few times", () => link.looks > 5);
  expect(await outcomeOf(waiting)).toBe("pending");
});

test("waits for a peer to connect, and again for each newcomer", async () => {
  const links = [undefined, undefined, undefined, new Link(), new Link(), undefined];
  const silent = new Link();
  const linkNow = (): Link | undefined => (links.length > 0 ? links.shift() : silent);
  await expect(withIdleTimeout(never, linkNow, 1)).rejects.toThrow(TransportError);
  expect([links.length, silent.looks]).toEqual([0, 2]);
});
