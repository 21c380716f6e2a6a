/** One key for each writer, so that all writers play a scene at once. A failure names the device and the writer. */
import type { ExpectStatic } from "vitest";
import type { Type } from "../types.ts";
import type { Device, Shown } from "./device.ts";
import type { Writer } from "./site.ts";

export interface Cast {
  readonly type: Type;
  readonly writers: readonly Writer[];
  readonly devices: readonly Device[];
}

let count = 0;

export class Keys {
  readonly #expect: ExpectStatic;
  readonly #cast: Cast;
  readonly #owners: readonly (readonly [key: string, writer: Writer])[];

  constructor(expect: ExpectStatic, cast: Cast) {
    this.#expect = expect;
    this.#cast = cast;
    count++;
    this.#owners = cast.writers.map((writer) => [`${writer.name}-${count}`, writer]);
  }

  /** @param other Writes all keys, instead of their own writers. */
  send(value: number, other?: Writer): Promise<unknown>[] {
    return this.#owners.map(([tank, own]) => (other ?? own).set(this.#cast.type, { tank, value }));
  }

  /** Sends the value, and expects every device to act on it. */
  async set(value: number, other?: Writer): Promise<void> {
    await Promise.all(this.send(value, other));
    await this.expect("shown", value);
  }

  async delete(remaining: Shown = "none", other?: Writer): Promise<void> {
    await Promise.all(
      this.#owners.map(([key, own]) => (other ?? own).delete(this.#cast.type, key)),
    );
    await this.expect("shown", remaining);
  }

  /** Waits until each of the servers publishes the values that were saved through one of them. */
  async expectOnServers(serverCount: number, device: Device): Promise<void> {
    for (const [key, { name }] of this.#owners) {
      if (name !== "plexus")
        await this.#expect.poll(() => device.senderCount(key), { message: key }).toBe(serverCount);
    }
  }

  restartChanges(device: Device): void {
    for (const [key] of this.#owners) device.restartChanges(key);
  }

  /** Waits until this is the last value that the handler with `kept: true` has got. */
  async expectKeptToEndAt(last: number, device: Device): Promise<void> {
    for (const [key] of this.#owners)
      await this.#expect.poll(() => device.handledKept(key).at(-1), { message: key }).toBe(last);
  }

  /** Expects that handler to get strictly increasing values, up to the last. */
  async expectKeptToRiseTo(last: number, device: Device): Promise<void> {
    await this.expectKeptToEndAt(last, device);
    for (const [key] of this.#owners) {
      const values = device.handledKept(key);
      this.#expect(values, key).toEqual([...new Set(values)].sort((a, b) => a - b));
    }
  }

  /** Waits until each device gives this result for each key. */
  async expect(
    aspect: "shown" | "changes" | "handled" | "handledKept",
    expected: Shown | readonly Shown[],
    devices: readonly Device[] = this.#cast.devices,
  ): Promise<void> {
    const text = JSON.stringify(expected);
    const differences = (): string[] =>
      devices.flatMap((device) =>
        this.#owners.flatMap(([key]) => {
          const actual = JSON.stringify(device[aspect](key));
          return actual === text ? [] : `${device.name} has ${actual} for ${key}`;
        }),
      );
    await this.#expect
      .poll(differences, { interval: 10, message: `${aspect} ${text}` })
      .toEqual([]);
  }
}
