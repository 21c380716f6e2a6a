/** What a scene can do through a way in. */
import type { Plexus, Question, Store } from "plexo";
import type { Reading, Type } from "./types.ts";

export interface Shown {
  readonly value: Reading;
  readonly isStale: boolean;
  /** Why it is stale. */
  readonly reason?: string | undefined;
}

/** One running program. */
export interface Driver {
  /** Its incidents, or the lines of its log. */
  readonly reports: readonly string[];
  transmit(type: Type, ...readings: Reading[]): Promise<void>;
  withdraw(type: Type, key: string): Promise<void>;
  flush(): Promise<void>;
  react(type: Type, handler: (reading: Reading) => unknown): Promise<void>;
  /** The entries of `Heat` by key. The first call subscribes, and waits for the snapshot. */
  state(): Promise<Record<string, Shown>>;
  /** Sends `Cool` by default. Without a reply, the error has a `reason`. */
  ask(reading: Reading, timeoutMs: number, question?: Question<Reading, Reading>): Promise<Reading>;
  /** Answers `Cool`, one request at a time. */
  answer(handler: (reading: Reading) => Reading | Promise<Reading>): Promise<void>;
  close(): Promise<void>;
}

export interface DriverOptions {
  readonly url: string;
  readonly token?: string | undefined;
  readonly sleeps: boolean;
  /** For a program that stores its own durable values. */
  readonly newStore: () => Store;
  /** Registers what ends the program, even if the scene has failed. */
  readonly defer: (cleanUp: () => unknown) => void;
}

/** The server of a way, on the site's plexus. */
export interface Entrance {
  readonly port: number;
  urlThrough(relayPort: number): string;
  /** True while the connection to the program is full, so that further messages wait in a send queue. */
  isFull(): boolean;
  /** For a server that would reconnect past the relay. */
  suspend?(): Promise<void>;
  resume?(): Promise<void>;
  close(): Promise<void>;
}

export interface Way {
  listen(plexus: Plexus): Promise<Entrance>;
  start(options: DriverOptions): Promise<Driver>;
}
