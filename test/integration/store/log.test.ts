import fs, { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { StoreError } from "../../../src/util/errors.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { needs } from "../../support/platform.ts";
import { tries } from "../../support/tries.ts";
import { StoreFolder, topic, valueOf } from "./folder.ts";

const ioError = Object.assign(new Error("i/o error"), { code: "EIO" });
const { fdatasync } = fs;

function spyOnFlushes() {
  const spy = vi.spyOn(fs, "fdatasync");
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return spy;
}

describe("values", () => {
  test("any topics, keys and bytes return after any changes", async () => {
    const folder = new StoreFolder();
    const keys = fc.oneof(
      fc.constantFrom("", "a", "\0", "\ud800", "\udc00", "\ufffd", "\ufeffa", "__proto__", "../a"),
      fc.string({ unit: "binary" }),
    );
    const value = fc.record({ payload: fc.uint8Array(), fields: fc.uint8Array() });
    const change = fc.tuple(fc.constantFrom("a", "ü\udc00"), keys, fc.option(value), fc.boolean());
    const expected = new Map<string, Map<string, unknown>>();
    const property = fc.asyncProperty(fc.array(change), async (changes) => {
      const log = folder.open();
      for (const [name, key, data, isAwaited] of changes) {
        const values = expected.get(name) ?? new Map();
        const logged = data && { topic: name, key, ...data };
        if (logged) expected.set(name, values.set(key, logged));
        else if (values.delete(key) && values.size === 0) expected.delete(name);
        const stored = logged ? log.put(logged) : log.delete(name, key);
        if (isAwaited) await stored;
      }
      await log.close();
      const reopened = folder.open();
      await reopened.close();
      expect(reopened.topics).toEqual(expected);
    });
    await fc.assert(property, { numRuns: tries(20) });
  });

  test("a value larger than one write returns", async () => {
    const folder = new StoreFolder();
    const log = folder.open();
    const values = { before: "1", large: "x".repeat(1_000_000), after: "2" };
    for (const [key, text] of Object.entries(values)) void log.put(valueOf(key, text));
    await log.close();
    expect(folder.read()).toEqual(values);
  });

  test("a closed log rejects changes", async () => {
    const folder = new StoreFolder();
    const log = folder.open();
    await log.close();
    await expect(log.put(valueOf("a", "1"))).rejects.toThrow(`${folder.file}: it is closed`);
  });
});

describe("commits", () => {
  test("one flush serves a tick, and one all changes that arrive during it", async () => {
    const log = new StoreFolder().open();
    const [flushing, mayFinish] = [makeLatch(), makeLatch()];
    const flushes = spyOnFlushes().mockImplementationOnce((descriptor, callback) => {
      flushing.open();
      void mayFinish.opened.then(() => fdatasync(descriptor, callback));
    });
    let confirmedCount = 0;
    const count = (stored: Promise<void>) => void stored.then(() => confirmedCount++);
    for (let index = 0; index < 100; index++) count(log.put(valueOf(`${index}`, "1")));
    count(log.delete(topic, "0"));
    await flushing.opened;
    // The key is already absent, but its deletion is not on disk.
    count(log.delete(topic, "0"));
    for (let index = 0; index < 10; index++) {
      count(log.put(valueOf(`${index}`, "2")));
      await new Promise(setImmediate);
    }
    expect(confirmedCount).toBe(0);
    mayFinish.open();
    await log.flush();
    expect(flushes).toHaveBeenCalledTimes(2);
    await log.close();
    expect(confirmedCount).toBe(112);
  });

  test("after a failed flush, the next commit writes a new file", async () => {
    const folder = new StoreFolder();
    const log = folder.open();
    await log.put(valueOf("a", "1"));
    const { ino } = statSync(folder.file);
    spyOnFlushes().mockImplementationOnce((_, callback) => callback(ioError));
    const failed = log.put(valueOf("b", "2"));
    await expect(failed).rejects.toThrow(StoreError);
    await expect(failed).rejects.toThrow(`${folder.file}: the disk reports an I/O error (EIO)`);
    await log.flush();
    expect(statSync(folder.file).ino).not.toBe(ino);
    await log.put(valueOf("c", "3"));
    await log.close();
    expect(folder.read()).toEqual({ a: "1", b: "2", c: "3" });
  });

  test("close releases the store even if its flush fails", async () => {
    const folder = new StoreFolder();
    const log = folder.open();
    await log.put(valueOf("a", "1"));
    spyOnFlushes().mockImplementationOnce((_, callback) => callback(ioError));
    void log.put(valueOf("a", "2"));
    await expect(log.close()).rejects.toThrow(StoreError);
    expect(folder.read()).toEqual({ a: "1" });
  });

  test("no change is confirmed into a removed file", async () => {
    needs("POSIX file permissions");
    const folder = new StoreFolder();
    const log = folder.open();
    await log.put(valueOf("a", "1"));
    rmSync(folder.file);
    await expect(log.put(valueOf("b", "2"))).rejects.toThrow("the file was removed");
    await log.close();
    expect(folder.read()).toEqual({ a: "1", b: "2" });
  });
});

describe("a file that changes under the log", () => {
  const acts = {
    renamed: (file: string) => fs.renameSync(file, `${file}.old`),
    "overwritten by a backup": (file: string) => fs.copyFileSync(`${file}.bak`, file),
    "replaced by a backup": (file: string) => fs.renameSync(`${file}.bak`, file),
    emptied: (file: string) => writeFileSync(file, ""),
    "overwritten with as many bytes": (file: string) =>
      writeFileSync(file, Buffer.alloc(statSync(file).size)),
  };
  const cases = Object.keys(acts).flatMap((act) => [
    [act, "after"],
    [act, "before"],
  ]);

  test.each(cases)(
    "%s %s the first write confirms nothing, and is rewritten",
    async (act, when) => {
      needs("POSIX file permissions");
      const folder = new StoreFolder();
      let log = folder.open();
      fs.copyFileSync(folder.file, `${folder.file}.bak`);
      await log.put(valueOf("a", "1"));
      if (when === "before") {
        await log.close();
        log = folder.open();
      }
      acts[act](folder.file);
      await expect(log.put(valueOf("b", "2"))).rejects.toThrow(StoreError);
      await log.put(valueOf("c", "3"));
      await log.close();
      expect(folder.read()).toEqual({ a: "1", b: "2", c: "3" });
    },
  );
});

test("a log commits and closes under fake timers", async () => {
  const folder = new StoreFolder();
  const log = folder.open();
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  await log.put(valueOf("a", "1"));
  await log.close();
  expect(folder.read()).toEqual({ a: "1" });
});

describe.runIf(process.platform === "linux" && process.getuid?.() === 0)("as root", () => {
  const service = 12_345;

  test("the lock and the file belong to the owner of the directory", async () => {
    const folder = new StoreFolder();
    mkdirSync(folder.directory);
    fs.chownSync(folder.directory, service, service);
    const log = folder.open();
    const owners = () =>
      readdirSync(folder.directory).map((name) => statSync(join(folder.directory, name)).uid);
    expect(owners()).toEqual([service, service]);
    await log.put(valueOf("a", "x".repeat(100_000)));
    await log.delete(topic, "a");
    expect(owners()).toEqual([service, service]);
  });

  test("a lock that another user may not probe is named, with the remedy", () => {
    const folder = new StoreFolder();
    folder.open();
    for (const path of [folder.root, folder.directory]) fs.chmodSync(path, 0o777);
    process.seteuid(service);
    try {
      expect(folder.refusal().message).toMatch(/lock-.* another user.*delete that file/);
    } finally {
      process.seteuid(0);
    }
  });
});

describe("compaction", () => {
  const text = (round: number) => `${round}`.padEnd(100, ".");
  const large = (round: number) => `${round}`.padEnd(40_000, ".");

  test("keeps the file within three times the payloads, and shrinks it after deletions", async () => {
    const folder = new StoreFolder();
    const log = folder.open();
    const keyCount = 4_000;
    for (let index = 0; index < 4 * keyCount; index++) {
      const stored = log.put(valueOf(`${index % keyCount}`, text(index)));
      if (index % 500 !== 0) continue;
      await stored;
      expect(statSync(folder.file).size).toBeLessThan(3 * keyCount * 100);
    }
    for (let index = 1; index < keyCount; index++) void log.delete(topic, `${index}`);
    await log.close();
    expect(statSync(folder.file).size).toBeLessThan(1_000);
    expect(folder.read()).toEqual({ 0: text(3 * keyCount) });
  });

  test("a failure is reported once, loses nothing, and ends with its cause", async () => {
    const folder = new StoreFolder();
    const log = folder.open();
    mkdirSync(`${folder.file}.tmp`);
    for (let round = 0; round < 12; round++) await log.put(valueOf("a", large(round)));
    expect(folder.reports.map(({ message }) => message)).toEqual([
      expect.stringContaining(`cannot compact the store ${folder.file}: `),
    ]);
    rmSync(`${folder.file}.tmp`, { recursive: true });
    for (let round = 12; round < 16; round++) await log.put(valueOf("a", large(round)));
    await log.close();
    expect(statSync(folder.file).size).toBeLessThan(130_000);
    expect(folder.read()).toEqual({ a: large(15) });
  });

  test("flushes the new file before the rename, and the directory before it confirms", async () => {
    needs("POSIX file permissions");
    const folder = new StoreFolder();
    const log = folder.open();
    await log.put(valueOf("a", large(0).repeat(2)));
    const handle = await open(folder.file);
    await handle.close();
    const flushed: string[] = [];
    const prototype: FileHandle = Object.getPrototypeOf(handle);
    vi.spyOn(prototype, "sync").mockImplementation(async function (this: FileHandle) {
      const what = fs.fstatSync(this.fd).isDirectory() ? "directory" : "file";
      flushed.push(`${what}, ${fs.existsSync(`${folder.file}.tmp`) ? "before" : "after"}`);
      if (flushed.length === 2) throw ioError;
    });
    await expect(log.put(valueOf("a", "1"))).rejects.toThrow("(EIO)");
    await log.flush();
    const steps = ["file, before", "directory, after"];
    expect(flushed).toEqual([...steps, ...steps]);
    await log.put(valueOf("b", "2"));
    await log.close();
    expect(folder.read()).toEqual({ a: "1", b: "2" });
  });

  test("the temporary file of a killed compaction is ignored and removed", async () => {
    const folder = new StoreFolder();
    const log = folder.open();
    void log.put(valueOf("a", "1"));
    await log.close();
    writeFileSync(`${folder.file}.tmp`, "PLEXO-DB");
    expect(folder.read()).toEqual({ a: "1" });
    expect(readdirSync(folder.directory)).not.toContain("values.db.tmp");
  });
});

describe("the directory", () => {
  test("and its files are private, whatever the umask", async () => {
    needs("POSIX file permissions");
    const umask = process.umask(0);
    onTestFinished(() => void process.umask(umask));
    const folder = new StoreFolder("new/state");
    const log = folder.open();
    const modeOf = (name: string) => statSync(join(folder.directory, name)).mode & 0o777;
    expect(new Set(readdirSync(folder.directory).map(modeOf))).toEqual(new Set([0o600]));
    await log.put(valueOf("a", "x".repeat(100_000)));
    await log.delete(topic, "a");
    expect([modeOf("."), modeOf("values.db")]).toEqual([0o700, 0o600]);
  });

  test("must be one", () => {
    const folder = new StoreFolder();
    writeFileSync(folder.directory, "");
    expect(folder.refusal().message).toContain(
      `${folder.file}: a part of the path is not a folder`,
    );
  });

  test.each(["state", "long".repeat(40)])("is refused to a second log until close: %s", (name) => {
    const folder = new StoreFolder(name);
    const log = folder.open();
    const holder = `${folder.file}: it is in use by process ${process.pid} on `;
    expect(folder.refusal().message).toContain(holder);
    expect(folder.refusal().message).toContain(holder);
    void log.close();
    expect(folder.read()).toEqual({});
    expect(readdirSync(folder.directory).filter((each) => each.includes("@"))).toEqual([]);
  });

  test("is not written after its lock was removed", async () => {
    needs("POSIX file permissions");
    const folder = new StoreFolder();
    const log = folder.open();
    rmSync(folder.directory, { recursive: true });
    await expect(log.put(valueOf("a", "1"))).rejects.toThrow("its lock was removed");
  });
});
