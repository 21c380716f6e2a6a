/** A log of several days is loaded in spans, and each span begins with what held then. */
import { createRecorder } from "plexo/record";
import { test } from "vitest";
import { keptByTank } from "../../../support/console/events.ts";
import { startConsole } from "../../../support/console/running-console.ts";
import { makeFolder } from "../../../support/console/running-serve.ts";
import { Ledger, topicOf } from "./ledger.ts";

test("a recording of five days shows what was sent", async () => {
  const [ledger, log] = [new Ledger(), makeFolder()("log.mcap")];
  const recorder = await createRecorder({ path: log, totalBytesMax: 1e9 });
  let timeMs = Date.now() - 6 * 86_400_000;
  const write = (kind, fields) => recorder.write({ kind, timeMs: ++timeMs, ...fields });
  const program = (id, status) => write("program", { id, name: id, host: "pi", status });
  const sequences = new Map();
  const send = (sender, name, tank, v = ledger.next(name)) => {
    const topic = topicOf(name);
    sequences.set(sender + topic, (sequences.get(sender + topic) ?? -1) + 1);
    const about = { topic, sender, sequence: sequences.get(sender + topic), role: "message" };
    const key = name === "Temperature" || name === "SetPoint" ? tank : undefined;
    return write("message", { ...about, key, payload: Buffer.from(JSON.stringify({ tank, v })) });
  };
  for (const [sender, name] of [
    ["doomed", "Temperature"],
    ["probe", "Temperature"],
    ["cooling", "SetPoint"],
    ["office", "SetPoint"],
  ]) {
    await program(sender, "running");
    await write("type", { topic: topicOf(name), sender, kept: keptByTank });
  }
  await send("doomed", "Temperature", "C");
  await write("status", {
    topic: topicOf("Temperature"),
    key: "C",
    sender: "doomed",
    status: "silent",
    sinceMs: timeMs + 1,
  });
  await program("doomed", "silent");
  ledger.failure = { staleMs: timeMs - 1, silentMs: timeMs - 1 };
  await send("cooling", "SetPoint", "A");
  for (let count = 1; count <= 12_000; count++) {
    timeMs += 36_000;
    await send("probe", "Filler", "A", 0);
    if (count % 1_000 === 0) await send("probe", "Temperature", "A");
    if (count === 100 || count === 5_000) await send("office", "SetPoint", "A");
    if (count === 200) await send("probe", "Alert", "A");
  }
  await recorder.close();
  await ledger.compare("recorded", await startConsole([log]), { log });
});
