/** Build turn: ensures that only one process at a time builds or installs in this checkout. */
import {
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import process from "node:process";
import { setTimeout } from "node:timers/promises";

/** This file holds the id of the process that builds. */
const holder = ".cache/building.txt";
const ownId = String(process.pid);
const lookMs = 100;
/**
 * The holder renews the file's time, since an installation can take any time. The id in an older file
 * may belong to another process, above all in a container.
 */
const ageMsMax = 300_000;
const renewalIntervalMs = 10_000;

/**
 * Resolves when no other process builds here. From then on others wait until this process has ended.
 * @param {() => void} waits Called once if another process is building.
 */
export async function takeBuildTurn(waits) {
  mkdirSync(".cache", { recursive: true });
  let hasTold = false;
  while (!claim()) {
    if (!hasTold) waits();
    hasTold = true;
    await setTimeout(lookMs);
  }
  const renew = () => ifThere(() => utimesSync(holder, new Date(), new Date()));
  setInterval(renew, renewalIntervalMs).unref();
  process.once("exit", () =>
    ifThere(() => {
      if (readFileSync(holder, "utf8") === ownId) rmSync(holder);
    }),
  );
}

/**
 * Takes the turn if it is free.
 * @returns {boolean} Whether this process has the turn now.
 */
function claim() {
  try {
    writeFileSync(holder, ownId, { flag: "wx" });
    return true;
  } catch (error) {
    if (codeOf(error) !== "EEXIST") throw error;
  }
  const isHeld = ifThere(() => {
    const id = readFileSync(holder, "utf8");
    if (isBuilding(id)) return true;
    removeLeft(id);
    return false;
  });
  return isHeld ? false : claim();
}

/** @param {string} id */
function isBuilding(id) {
  if (id === ownId || Date.now() - statSync(holder).mtimeMs > ageMsMax) return false;
  try {
    // While the file is being written it is empty. Its id then reads as 0, which is this process group.
    process.kill(Number(id), 0);
    return true;
  } catch (error) {
    return codeOf(error) === "EPERM";
  }
}

/**
 * Removes the file that a killed process has left behind. Since the file was read, another process may
 * have removed it and taken the turn. Therefore the file is renamed first, and renamed back if it has
 * another id.
 * @param {string} id
 */
function removeLeft(id) {
  const moved = `${holder}.${ownId}`;
  renameSync(holder, moved);
  if (readFileSync(moved, "utf8") === id) rmSync(moved);
  else renameSync(moved, holder);
}

/**
 * Calls `act`. Returns undefined if the file is missing, since other processes may remove it at any
 * moment.
 * @template T
 * @param {() => T} act
 */
function ifThere(act) {
  try {
    return act();
  } catch (error) {
    if (codeOf(error) === "ENOENT") return undefined;
    throw error;
  }
}

/** @param {unknown} error */
function codeOf(error) {
  return error instanceof Error && "code" in error ? error.code : undefined;
}
