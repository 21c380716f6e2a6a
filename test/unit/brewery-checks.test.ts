/** Each check of the brewery test passes a right history, and fails one that differs in one fact. */
import { expect, test } from "vitest";
import { runCheck } from "../release/brewery/checks/check.ts";
import { checks } from "../release/brewery/checks.ts";
import { absentItem, History } from "../release/brewery/history.ts";
import { plantedBugs, plantedFile } from "../release/brewery/planted-bugs.ts";
import { truthOf } from "../release/brewery/truth.ts";

/** A sender has sent the value 1, which a reader shows. Times are in seconds, and end at 60. */
function scene() {
  const history = new History();
  const [sender, reader] = ["sender", "reader"].map((name) => {
    const times = { startMs: 0, upMs: 0, endMs: Infinity };
    return { name, place: name, network: "cellar", needs: [], valueMax: 99, ...times };
  });
  history.runs.push(sender, reader);
  const item = (value: number) => ({ type: "T", key: "A", serial: `${value}`, value, unit: "°C" });
  const by = (run) => (kind, at: number, fields) => history.add(kind, run, fields, at * 1_000);
  const [bySender, byReader] = [by(sender), by(reader)];
  const send = (at: number, value: number, error?: string) => {
    bySender("sent", at, { ...item(value), clockMs: at * 1_000 });
    bySender("settled", at, { serial: `${value}`, error });
  };
  const sendInOtherUnit = (at: number, value: number) => {
    const facts = { unit: "°F", hasOtherMeaning: true, clockMs: at * 1_000 };
    bySender("sent", at, { ...item(value), ...facts });
    bySender("settled", at, { serial: `${value}` });
  };
  const show = (at: number, value: number, more = {}) => {
    byReader("shown", at, {
      ...item(value),
      view: "T",
      isFresh: true,
      senderName: "sender",
      ...more,
    });
  };
  const ask = (outcome: string, at: number, ...starts: number[]) => {
    bySender("answers", 0, { type: "Q" });
    byReader("asked", 10, { type: "Q", serial: "q", timeoutMs: 15_000 });
    byReader("ended", at, { serial: "q", outcome });
    for (const start of starts) bySender("ran", start, { serial: "q" });
  };
  const exportRow = (at: number, value: number, more = {}) => {
    const row = { sender: "sender", timeMs: at * 1_000, originMs: 0, isSnapshot: false };
    byReader("exported", 0, { ...item(value), ...row, ...more });
  };
  const withdraw = (at: number) => {
    const facts = { isWithdrawal: true, withdraws: "1", clockMs: at * 1_000 };
    bySender("sent", at, { ...item(0), ...facts });
    bySender("settled", at, { serial: "0" });
  };
  const watch = (at: number) => byReader("watches", at, { type: "T", view: "T", reader: "state" });
  send(1, 1);
  show(1, 1);
  const acts = { send, sendInOtherUnit, show, ask, exportRow, withdraw, watch };
  return { history, sender, reader, item, bySender, byReader, ...acts };
}

const mismatch = { isFresh: false, why: "mismatch" };
const refused = { isFresh: false, why: "unreadable" };
const mismatchIncident = { kind: "schema-mismatch", type: "T", message: "", lostCount: 0 };

type Story = (it: ReturnType<typeof scene>, isWrong: boolean) => void;

const stories: Record<string, Story> = {
  "a value arrives as it was sent, with its key and unit"({ show }, isWrong) {
    show(2, 1, { unit: isWrong ? "°F" : "°C" });
  },
  "a handler gets the right value, and none with another meaning"(it, isWrong) {
    it.byReader("handled", 1, it.item(1));
    it.sendInOtherUnit(2, 2);
    if (isWrong) it.byReader("handled", 2, it.item(2));
  },
  "a reported mismatch is real"(it, isWrong) {
    if (!isWrong) it.sendInOtherUnit(2, 2);
    it.byReader("incident", 3, mismatchIncident);
  },
  "a typed reader on a calm path refuses a value with another meaning, and reports it"(
    it,
    isWrong,
  ) {
    it.watch(0);
    it.sendInOtherUnit(2, 2);
    it.byReader("incident", 2, mismatchIncident);
    it.show(2, 1, refused);
    it.show(20.5, 1, isWrong ? {} : refused);
    it.show(21, 1, refused);
  },
  "a refused value never shows"({ send, show }, isWrong) {
    send(2, 2, isWrong ? "UsageError: too large" : "StoreError: the disk is full");
    show(2, 2);
  },
  "a fresh value fits the schema of the program that serves it"({ sender }, isWrong) {
    sender.valueMax = isWrong ? 0 : 1;
  },
  "an old value never replaces a newer one"({ send, show }, isWrong) {
    send(2, 2);
    show(2, 2);
    show(3, 1, { isFresh: isWrong });
  },
  "a fresh value is the current one"({ history, send, show }, isWrong) {
    send(2, 2);
    show(20, 2);
    history.trouble(isWrong ? "another place" : "reader", "stall", 3_000, 15_000);
  },
  "a value is stale when its sender has gone"({ sender, show }, isWrong) {
    Object.assign(sender, { endMs: 10_000, exitMs: 10_000 });
    show(isWrong ? 30 : 14, 1, { isFresh: false });
  },
  "staleAfterMs takes effect, or an incident names it"({ send, show, byReader }, isWrong) {
    show(1, 1, { view: "guarded", limitMs: 3_000 });
    send(2, 2);
    if (!isWrong) byReader("incident", 1, { message: "staleAfterMs is ignored", lostCount: 0 });
  },
  "a value does not expire early"({ show }, isWrong) {
    show(isWrong ? 2 : 4, 1, { isFresh: false, why: "expired", limitMs: 3_000 });
  },
  "a state that is called complete is complete"({ byReader }, isWrong) {
    byReader("ready", 11, {
      type: "T",
      isComplete: true,
      openedMs: 10_000,
      keys: isWrong ? [] : ["A"],
    });
  },
  "a request runs at most once, and as its outcome says"({ ask }, isWrong) {
    ask("replied", 12, ...(isWrong ? [10, 11] : [10]));
  },
  "a request does not start after it was cancelled or has timed out"({ history, ask }, isWrong) {
    ask("cancelled", 11, 15);
    history.trouble("sender", isWrong ? "fault" : "stall", 10_000, 15_000);
  },
  "a request reaches a responder that is there"({ history, ask }, isWrong) {
    ask("timed-out", 25);
    history.trouble("sender", "fault", 9_000, isWrong ? 11_000 : 20_000);
  },
  "a message arrives once, or is counted as lost"({ byReader, send }, isWrong) {
    byReader("subscribes", 0, { type: "T" });
    send(2, 2);
    byReader("incident", 2, { message: "dropped", lostCount: isWrong ? 1 : 2 });
  },
  "a recording has the schema of each sender"({ byReader, item }, isWrong) {
    if (isWrong) byReader("undecoded", 1, { serial: "1" });
    else byReader("recorded", 1, item(1));
  },
  "a recording counts its gaps"({ byReader, item, send }, isWrong) {
    byReader("subscribes", 0, { type: "T" });
    for (const value of [2, 3]) send(value, value);
    for (const value of [1, 3]) byReader("recorded", value, item(value));
    byReader("incident", 5, { message: "gap", lostCount: isWrong ? 0 : 1 });
  },
  "an export has each recorded message once"({ byReader, item, exportRow }, isWrong) {
    byReader("recorded", 1, item(1));
    byReader("recorded", 1, { ...item(0), isOvertaken: true });
    if (!isWrong) exportRow(1, 1);
  },
  "an exported row has its sender, and the time of the logger's clock"(it, isWrong) {
    it.byReader("clockSet", 0, { errorMs: 30_000 });
    it.byReader("clockSet", 10, { errorMs: 0 });
    it.send(20, 2);
    it.exportRow(31, 1);
    it.exportRow(isWrong ? 50 : 20, 2);
  },
  "an exported mean is that of one sender, key, unit and interval"(it, isWrong) {
    it.send(2, 2);
    it.exportRow(1, 1);
    it.exportRow(2, 2, { sender: "other" });
    const row = { ...it.item(1), timeMs: 0, count: 1 };
    it.byReader("averaged", 0, { ...row, sender: "sender", mean: 1, min: 1, max: 1 });
    it.byReader("averaged", 0, {
      ...row,
      sender: "other",
      mean: isWrong ? 1.5 : 2,
      min: 2,
      max: 2,
    });
  },
  "a restarted program has the values that it has stored"({ sender, reader, byReader }, isWrong) {
    Object.assign(sender, { store: "folder" });
    Object.assign(reader, { store: "folder", startMs: 10_000 });
    byReader("restored", 11, { serials: isWrong ? [] : ["1"] });
  },
  "a reader on a calm path shows the current value as fresh"({ watch, show }, isWrong) {
    watch(0);
    show(20.5, 1, { isFresh: !isWrong });
    show(21, 1);
  },
  "a reader on a calm path shows the unit"({ watch, show }, isWrong) {
    watch(0);
    show(20.5, 1, { unit: isWrong ? undefined : "°C" });
    show(21, 1);
  },
  "a withdrawn value is gone"({ watch, withdraw, show }, isWrong) {
    watch(0);
    withdraw(10);
    show(10, 1, { isFresh: false });
    show(isWrong ? 15 : 11, 1, { ...absentItem("T", "A"), isFresh: false });
  },
  "every reader ends with every key, and all agree"({ watch, byReader }, isWrong) {
    watch(0);
    if (isWrong) byReader("watches", 0, { type: "T", view: "empty", reader: "state" });
  },
  "a valid value is accepted on a calm path"({ reader, watch, send }, isWrong) {
    reader.place = "panel-a";
    watch(0);
    send(2, 2, isWrong ? "503 busy" : undefined);
  },
  "a recording has each message and withdrawal of a calm path, or counts it as lost"(it, isWrong) {
    it.byReader("records", 0, { types: ["T"], command: "plexo record" });
    it.byReader("recorded", 1, it.item(1));
    it.withdraw(10);
    if (!isWrong) it.byReader("recordedWithdrawal", 10, { serial: "1" });
  },
  "a request on a calm path gets its reply"({ history, ask }, isWrong) {
    ask("timed-out", 25, 10);
    history.trouble(isWrong ? "another place" : "sender", "stall", 12_000, 13_000);
  },
  "a command prints what is on a calm path"({ reader, byReader }, isWrong) {
    reader.endMs = 5_000;
    byReader("printed", 5, { output: isWrong ? "" : "T", wanted: "T", source: "sender" });
  },
  "the relay is off while its thermostat or thermometer is gone"({ history, bySender }, isWrong) {
    bySender("switched", 5, { isOn: true });
    history.trouble("thermostat", "down", 10_000, 30_000);
    bySender("switched", isWrong ? 20 : 14, { isOn: false });
  },
  "the relay rests before it starts again"({ bySender }, isWrong) {
    bySender("switched", 5, { isOn: false });
    bySender("switched", isWrong ? 6 : 9, { isOn: true });
  },
  "the relay is on again when all is well"({ bySender }, isWrong) {
    bySender("switched", 50, { isOn: !isWrong });
  },
  "every version runs, and no program crashes or hangs"({ bySender }, isWrong) {
    if (isWrong) bySender("broke", 5, { message: "ended (1)" });
  },
};

test.each(Object.keys(checks))("the brewery test notices unless %s", (name) => {
  const counts = [false, true].map((isWrong) => {
    const it = scene();
    stories[name](it, isWrong);
    return runCheck(checks[name], truthOf(it.history, 60_000)).findings.length;
  });
  expect(counts).toEqual([0, 1]);
});

test.for([
  ["a bridge has seen an earlier call", {}, 1],
  ["the bridge has started after that call", { bridgeUpMs: 2_000 }, 0],
  ["the bridge is paused", { isBridgePaused: true }, 0],
  ["the requester has made that call", { bridgeUpMs: 2_000, isOwnCall: true }, 1],
  ["the responder is up", { bridgeUpMs: 2_000, isResponderUp: true }, 1],
  ["there is no broker", { bridgeUpMs: 2_000, needs: [] }, 1],
] as const)(
  "the brewery test judges a request that misses its responder: %s",
  ([, facts, count]) => {
    const { history, sender, reader, ask, bySender, byReader } = scene();
    reader.needs = facts.needs ?? ["cellar-nats"];
    history.runs.push({ ...sender, place: "bridge", upMs: facts.bridgeUpMs ?? 0 });
    (facts.isOwnCall ? byReader : bySender)("asked", 1, { type: "Q", serial: "earlier" });
    bySender("ran", 1, { serial: "earlier" });
    if (!facts.isResponderUp) history.trouble("sender", "down", 9_000, 11_000);
    if (facts.isBridgePaused) history.trouble("bridge", "fault", 9_000, 11_000);
    ask("timed-out", 25);
    const check = checks["a request reaches a responder that is there"];
    expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(count);
  },
);

test("the brewery test judges a missing schema of a sender that has run for only 30 ms", () => {
  const { history, sender, byReader } = scene();
  Object.assign(sender, { upMs: 1_000, endMs: 1_030 });
  byReader("undecoded", 1, { serial: "1" });
  const check = checks["a recording has the schema of each sender"];
  expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(1);
});

test.for([
  ["without an incident", false, 1],
  ["that shows as stale", true, 2],
])("the brewery test notices a value with another meaning %s", ([, isReported, shownValue]) => {
  const { history, byReader, sendInOtherUnit, show, watch } = scene();
  watch(0);
  sendInOtherUnit(2, 2);
  show(2, shownValue, refused);
  if (isReported) byReader("incident", 2, mismatchIncident);
  const name = "a typed reader on a calm path refuses a value with another meaning, and reports it";
  expect(runCheck(checks[name], truthOf(history, 60_000)).findings).not.toEqual([]);
});

test.for([
  ["just before a crash of its server", { isKilled: true, endMs: 2_000 }, 0],
  ["long before a crash", { isKilled: true, endMs: 20_000 }, 1],
  ["just before a restart", { isKilled: false, endMs: 2_000 }, 1],
])("the brewery test judges a duplicate that a client has sent %s", ([, end, count]) => {
  const { history, sender, byReader, item } = scene();
  history.runs.push({ ...sender, name: "server", place: "server", ...end });
  Object.assign(sender, { server: "server" });
  byReader("subscribes", 0, { type: "T" });
  for (const second of [1, 30]) byReader("received", second, item(1));
  const check = checks["a message arrives once, or is counted as lost"];
  expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(count);
});

test.for([
  ["unconfirmed while a peer is paused", {}, 0],
  ["refused while a peer is paused", { error: "503 busy" }, 1],
  ["unconfirmed after a short pause", { toMs: 11_000 }, 1],
  ["unconfirmed during a pause in another network", { network: "office" }, 1],
])("the brewery test judges a post that is %s", ([, facts, count]) => {
  const { error, toMs = 18_000, network = "cellar" } = facts;
  const { history, sender, reader, watch, bySender, item } = scene();
  history.runs.push({ ...sender, name: "peer", place: "peer", network });
  [sender.place, reader.place] = ["gateway", "panel-a"];
  watch(0);
  history.trouble("peer", "fault", 9_000, toMs);
  bySender("sent", 10, { ...item(2), clockMs: 10_000 });
  if (error) bySender("settled", 10, { serial: "2", error });
  const check = checks["a valid value is accepted on a calm path"];
  expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(count);
});

test("the brewery test notices a mismatch of a value whose meaning has not changed", () => {
  const { history, byReader, show } = scene();
  byReader("incident", 2, mismatchIncident);
  show(2, 1, mismatch);
  const { findings } = runCheck(checks["a reported mismatch is real"], truthOf(history, 60_000));
  expect(findings).toHaveLength(2);
});

test.each(Object.keys(checks))("a run in which nothing happens does not show that %s", (name) => {
  const history = new History();
  const { findings, shortfalls } = runCheck(checks[name], truthOf(history, 60_000));
  expect(findings.length + shortfalls.length).toBeGreaterThan(0);
});

test.each(plantedBugs)("the planted bug $name fits the built package, and names a check", (bug) => {
  expect(() => plantedFile(bug, "dist")).not.toThrow();
  expect(Object.keys(checks)).toContain(bug.check);
});

test.for([
  ["with the right times", 30, [31, 32, 50], 0],
  ["that has not moved the earlier rows", 30, [1, 2, 50], 2],
  ["that has moved an earlier row twice", 30, [61, 32, 50], 1],
  ["that has not moved a later row", 30, [31, 32, 20], 1],
  ["that has moved a later row twice", 30, [31, 32, 80], 1],
  ["that the log may lack", 30, [1, 2], 0],
  ["that has moved only some earlier rows", 30, [31, 2], 1],
  ["back", -30, [1, 2, -10], 0],
  ["back that has moved the earlier rows", -30, [-29, -28, -10], 2],
])("the brewery test judges a clock step %s", ([, step, seconds, count]) => {
  const { history, byReader, send, exportRow } = scene();
  send(2, 2);
  byReader("clockSet", 10, { errorMs: 1_000 * step });
  send(20, 3);
  for (const [index, second] of seconds.entries()) exportRow(second, index + 1);
  const check = checks["an exported row has its sender, and the time of the logger's clock"];
  expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(count);
});

test.for([
  ["is corrected two seconds later", { corrects: 21 }, 0],
  ["is corrected while the logger is stalled", { corrects: 26, trouble: "stall" }, 0],
  ["stays slow long enough to be measured", { corrects: 26 }, 1],
  ["was measured before the logger stalled", { corrects: 26, trouble: "late stall" }, 1],
  ["stays slow, while the logger is new", { corrects: 26, trouble: "down" }, 1],
  ["was measured before the message", { slows: 12, corrects: 21, server: "sender" }, 1],
  ["is the sender's own", { corrects: 21, server: "sender" }, 0],
  ["was corrected before the message", { slows: 14, corrects: 15 }, 1],
  ["is set back after the message", { slows: 25, corrects: 26 }, 1],
  ["is another program's", { corrects: 21, server: "other" }, 1],
  ["has another error", { corrects: 21, errorMs: -30_000 }, 1],
])("the brewery test judges a row with the time of a slow clock that %s", (row) => {
  const [, { slows = 19, corrects, trouble, server = "server", errorMs = -60_000 }, count] = row;
  const { history, sender, send, exportRow } = scene();
  if (server !== "sender") Object.assign(sender, { server: "server", needs: ["server"] });
  const run = { ...sender, name: server, place: server };
  history.add("clockSet", run, { errorMs }, slows * 1_000);
  history.add("clockSet", run, { errorMs: 0 }, corrects * 1_000);
  if (trouble === "stall") history.trouble("reader", "stall", 19_000, 26_000);
  if (trouble === "late stall") history.trouble("reader", "stall", 25_000, 26_000);
  if (trouble === "down") history.trouble("reader", "down", 15_000, 19_000);
  send(20, 2);
  exportRow(-40, 2);
  const check = checks["an exported row has its sender, and the time of the logger's clock"];
  expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(count);
});

test.for([
  ["longer than its search of a mesh", "mesh", [10, 15], 1_250, 0],
  ["shorter than its search of a mesh", "mesh", [10, 15], 500, 1],
  ["after the first replies", "mesh", [10.6, 15], 1_250, 1],
  ["that ends during the search", "mesh", [10, 10.5], Infinity, 1],
  ["on multicast, which waits for a confirmation", "multicast", [10, 15], 1_250, 1],
])("the brewery test judges an empty, complete state whose link has a delay %s", (row) => {
  const [, transport, [from, to], linkDelayMs, count] = row;
  const { history, reader, byReader } = scene();
  history.transports.push(transport, "nats");
  Object.assign(reader, { startMs: 9_000, upMs: 10_000 });
  Object.assign(history.trouble("reader", "fault", from * 1_000, to * 1_000), { linkDelayMs });
  byReader("ready", 11.05, { type: "T", isComplete: true, openedMs: 10_000, keys: [] });
  const check = checks["a state that is called complete is complete"];
  expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(count);
});

test.for([
  ["has stopped as the copy started", 11, 0],
  ["has run beside the copy", 18, 1],
  ["still runs", Infinity, 1],
])("the brewery test judges the old value of a copied store whose owner %s", ([, end, count]) => {
  const { history, sender, send, show } = scene();
  history.runs.push({ ...sender, name: "copy", place: "controller-copy", upMs: 10_000 });
  Object.assign(sender, { place: "controller-a", endMs: end * 1_000 });
  send(2, 2);
  show(2, 2);
  show(20, 1, { senderName: "copy" });
  const check = checks["an old value never replaces a newer one"];
  expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(count);
});

test.for([
  ["is killed just after it", { place: "server", isKilled: true, endMs: 10_200 }, 0],
  ["is killed much later", { place: "server", isKilled: true, endMs: 20_000 }, 1],
  ["was killed before it", { place: "server", isKilled: true, endMs: 9_000 }, 1],
  ["closes just after it", { place: "server", isKilled: false, endMs: 10_200 }, 1],
  ["outlives another program", { place: "other", isKilled: true, endMs: 10_200 }, 1],
])("the brewery test judges a client's uncounted, lost message whose server %s", (row) => {
  const [, ended, count] = row;
  const { history, sender, byReader, item, send } = scene();
  history.runs.push({ ...sender, name: ended.place, ...ended });
  Object.assign(sender, { server: "server" });
  byReader("subscribes", 0, { type: "T" });
  send(10, 2);
  send(30, 3);
  for (const value of [1, 3]) byReader("recorded", 30, item(value));
  const check = checks["a recording counts its gaps"];
  expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(count);
});

test.for([
  ["has the mean of each unit", {}, 0],
  ["only holds the value of one unit", { hasMessage: false, count: 1, mean: undefined }, 0],
  ["has a mean across the units", { mean: 1.5 }, 1],
  ["lacks a mean", { mean: undefined }, 1],
  ["counts a message too few", { count: 1 }, 2],
  ["counts a message too many", { count: 3 }, 2],
])("the brewery test judges an interval with two units that %s", ([, facts, findingCount]) => {
  const { hasMessage, count, mean } = { hasMessage: true, count: 2, mean: 1, ...facts };
  const { history, byReader, exportRow, item } = scene();
  const row = { ...item(1), sender: "sender", timeMs: 10_000, count };
  exportRow(hasMessage ? 11 : 9, 1);
  exportRow(12, 2, { unit: undefined });
  if (!hasMessage)
    byReader("averaged", 0, { ...row, timeMs: 0, count: 1, mean: 1, min: 1, max: 1 });
  byReader("averaged", 0, { ...row, mean, min: 1, max: 1 });
  byReader("averaged", 0, { ...row, unit: undefined, mean: 2, min: 2, max: 2 });
  const check = checks["an exported mean is that of one sender, key, unit and interval"];
  expect(runCheck(check, truthOf(history, 60_000)).findings).toHaveLength(findingCount);
});
