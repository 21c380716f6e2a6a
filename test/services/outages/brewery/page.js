/**
 * `node page.js URL`: the client of a page. It prints the rooms with a fresh reading and the kinds of its
 * incidents, and sends a request for each input line `TANK CELSIUS`.
 */
import { readFileSync } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { Namespace, Neuron, Question } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import * as z from "zod";
import { celsius, reading } from "../reading.js";

const brewery = new Namespace("dev.brewery");
const target = jsonCodec(z.object({ tank: z.string(), celsius }));
const Kept = new Neuron("Kept", brewery, jsonCodec(reading), { keep: "room" });
const SetTarget = new Question(
  new Neuron("SetTarget", brewery, target),
  new Neuron("Target", brewery, target),
  { key: "tank" },
);

const client = connect(process.argv[2], { token: readFileSync("token", "utf8").trim() });
client.on("incident", ({ kind }) => console.log(`incident: ${kind}`));
/** @type {Set<string>} */
const freshRooms = new Set();
client.state(Kept).on("change", ({ key, value, isStale }) => {
  if (isStale || value === undefined) freshRooms.delete(key);
  else freshRooms.add(key);
  console.log(`fresh: ${[...freshRooms].sort().join(" ")}`);
});

/**
 * The server reports `nobody` at the timeout, and the client would give up one second later. Its timer
 * runs slowly here, so that a busy server still decides the outcome.
 * @param {{ tank: string, celsius: number }} request
 */
function askWithServerTimeout(request) {
  const { setTimeout } = globalThis;
  /** @type {(callback: () => void, delayMs: number) => NodeJS.Timeout} */
  const startSlowTimer = (callback, delayMs) => setTimeout(callback, 5 * delayMs);
  globalThis.setTimeout = startSlowTimer;
  try {
    return client.ask(SetTarget, request);
  } finally {
    globalThis.setTimeout = setTimeout;
  }
}

for await (const line of createInterface(process.stdin)) {
  const [tank, wanted] = line.split(" ");
  try {
    const reply = await askWithServerTimeout({ tank, celsius: Number(wanted) });
    console.log(`reply: ${reply.tank} ${reply.celsius}`);
  } catch (error) {
    console.log(`reply: ${error.reason}`);
  }
}
