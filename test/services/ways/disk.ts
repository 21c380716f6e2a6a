/** The file stores of one scene. */
import { cpSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { Plexus, type Store } from "plexo";
import { fileStore } from "plexo/store";
import { type Reading, Setting, type Type } from "./types.ts";

export class Disk {
  isFull = false;
  readonly #folder = mkdtempSync(join(tmpdir(), "plexo-ways-"));

  newFolder(): string {
    return mkdtempSync(join(this.#folder, "store-"));
  }

  newStore(): Store {
    const store = fileStore(this.newFolder());
    return {
      location: store.location,
      open: (host) => {
        const opened = store.open(host);
        const put = opened.put.bind(opened);
        opened.put = (...args) =>
          this.isFull ? Promise.reject(new Error("the disk is full")) : put(...args);
        return opened;
      },
    };
  }

  /** The values that the programs would restore if they were killed now. */
  async settingsAfterCrash(type: Type = Setting): Promise<Reading[]> {
    const copies = readdirSync(this.#folder).map((name) => {
      const copy = join(this.#folder, `${name}-copy`);
      cpSync(join(this.#folder, name), copy, {
        recursive: true,
        filter: (path) => !/\block\b/.test(basename(path)),
      });
      return copy;
    });
    const settings: Reading[] = [];
    for (const copy of copies) {
      const plexus = new Plexus({ store: fileStore(copy) });
      for (const { value } of plexus.state(type).entries()) settings.push(value);
      await plexus.close();
      rmSync(copy, { recursive: true });
    }
    return settings;
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true });
  }
}
