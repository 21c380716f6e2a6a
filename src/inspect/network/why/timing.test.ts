/** What `diagnose` says of slow, irregular and stopped programs, in virtual time. */
import { AnswerError, Neuron, Plexus, Question } from "plexo";
import { CustomGanglion } from "plexo/custom";
import { jsonCodec } from "plexo/json";
import { diagnose, explain, Network } from "plexo/network";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { sleep, useSimulatedHost } from "../../../../test/support/simulated/host.ts";
import { brewery, Temperature, topic } from "../../../../test/support/why/network.ts";
import { fail, linesOfFindings, never } from "../../../../test/support/why/scene.ts";

const minute = 60_000;
const Level = new Question(Temperature, new Neuron("Level", brewery, jsonCodec()));
let members;

useSimulatedHost();

/** All programs get everything that one of them sends; a deaf one only the control messages. */
function open(name, options = {}) {
  const send = (message) => {
    const copy = message.slice();
    const isControl = new TextDecoder().decode(copy).includes("$plexo");
    for (const each of members) {
      if (each !== member && (isControl || !each.isDeaf))
        queueMicrotask(() => void each.receive(copy));
    }
  };
  const member = new CustomGanglion({ send, close: () => void members.delete(member) });
  members.add(member);
  const plexus = new Plexus({ name, ganglia: [member], ...options });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close({ lingerMs: 0 }));
  return Object.assign(plexus, { member });
}

async function why(wanted = topic) {
  const observer = open("why", { visibility: "hidden" });
  const network = new Network(observer);
  await network.ready;
  const findings = await diagnose(network, wanted);
  await observer.close();
  return findings;
}

async function sendAfter(cellar, gapsMs) {
  for (const gapMs of gapsMs) {
    await sleep(gapMs);
    await cellar.transmit(Temperature, 11);
  }
}

function line(react = (): unknown => undefined, senderOptions = {}) {
  const [cellar, office] = [open("cellar", senderOptions), open("office")];
  office.react(Temperature, react);
  return { cellar, office };
}

const times = (count, gapMs) => Array.from({ length: count }, () => gapMs);
const steadily = (action, gapMs = 100) => setInterval(() => void action().catch(() => {}), gapMs);

beforeEach(() => {
  members = new Set();
});

test("a slow sender is idle within its usual interval, and has stopped long after it", async () => {
  const { cellar } = line();
  await sendAfter(cellar, times(4, minute));
  await sleep(40_000);
  expect(await why()).toEqual([
    {
      cause: "idle",
      state: "note",
      text: `office has received ${topic} before, and cellar is not sending it now`,
      evidence: expect.stringMatching(
        /^the last message was sent 4\d s ago; the usual interval is 60 s$/,
      ),
    },
  ]);
  await sleep(3 * minute);
  expect(await why()).toMatchObject([
    {
      cause: "sender-stopped",
      state: "wrong",
      evidence: "the last message was sent 4 min ago; the usual interval is 60 s",
    },
  ]);
  steadily(() => cellar.transmit(Temperature, 11));
  expect(linesOfFindings(await why())).toEqual([`ok arrives: office gets ${topic} from cellar`]);
});

test.each([
  ["one message", [0]],
  ["one burst", times(50, 5)],
  ["one batch of two seconds", times(20, 100)],
  ["two messages", [0, 5_000]],
  ["a few at irregular times", [0, 2_000, 15_000, 4_000]],
  ["bursts with a long pause before", [...times(30, 100), 5 * minute, ...times(30, 100)]],
])("a sender that has sent %s is not overdue", async (_, gapsMs) => {
  await sendAfter(line().cellar, gapsMs);
  await sleep(2 * minute);
  expect(await why()).toMatchObject([{ cause: "idle", state: "note" }]);
});

test("the age is right although another program has been observing for long", {
  tags: "long",
}, async () => {
  const { cellar } = line();
  await new Network(open("console")).ready;
  await sendAfter(cellar, times(3, 20_000));
  await sleep(30_000);
  const [{ evidence }] = await why();
  expect(evidence).toMatch(/sent 3\d s ago; the usual interval is 20 s$/);
});

test("a stopped sender beside a slow one that is on time is a note", async () => {
  const { cellar } = line();
  await sendAfter(open("attic"), times(30, 100));
  await sendAfter(cellar, times(3, 20_000));
  const findings = await why();
  expect(findings.map(({ state, cause }) => `${state} ${cause}`).toSorted()).toEqual([
    "note idle",
    "note sender-stopped",
  ]);
});

test("messages that stop arriving are wrong, of a fast sender and of a slow one", async () => {
  const { cellar, office } = line();
  await sendAfter(cellar, times(4, 20_000));
  await sleep(1_000);
  office.member.isDeaf = true;
  await sendAfter(cellar, [19_000]);
  expect(await why()).toMatchObject([{ cause: "connection", state: "unseen" }]);
  await sendAfter(cellar, times(3, 20_000));
  expect(await why()).toMatchObject([{ cause: "connection", state: "wrong" }]);
  open("logs").react(Temperature, () => {});
  [...members].at(-1).isDeaf = true;
  steadily(() => cellar.transmit(Temperature, 11));
  expect(linesOfFindings(await why())).toContain(
    `wrong connection: cellar sends ${topic}, and nothing arrives at logs, which listens`,
  );
});

test("a listener's own messages do not hide that those of others are lost", async () => {
  const { cellar, office } = line();
  for (const each of [cellar, office]) steadily(() => each.transmit(Temperature, 11));
  await sleep(5_000);
  office.member.isDeaf = true;
  expect(linesOfFindings(await why())).toEqual([
    `wrong connection: cellar sends ${topic}, and nothing arrives at office, which listens`,
    `ok arrives: office gets ${topic} from office`,
  ]);
});

test("a sender that does not describe itself is judged by what arrives", async () => {
  const { cellar } = line(() => {}, { visibility: "hidden" });
  await sendAfter(cellar, times(4, 20_000));
  await sleep(5_000);
  expect(await why()).toMatchObject([{ cause: "idle", state: "note" }]);
  await sleep(2 * minute);
  expect((await why())[0]).toMatchObject({ cause: "sender-stopped", state: "wrong" });
  steadily(() => cellar.transmit(Temperature, 11));
  expect(linesOfFindings(await why())).toEqual([
    `ok arrives: office gets ${topic} from a program that does not describe itself`,
  ]);
});

test("the overview has the rate of such a sender for as long as it sends", async () => {
  const { cellar, office } = line(() => {}, { visibility: "hidden" });
  const timer = steadily(() => cellar.transmit(Temperature, 11));
  await sleep(10_000);
  const network = new Network(office);
  await network.ready;
  expect(network.type(topic)).toMatchObject({ senders: [], hasUnknownSender: true });
  expect(network.type(topic).perSecond).toBeCloseTo(10, -0.5);
  clearInterval(timer);
  await sleep(5_000);
  expect(network.type(topic)).not.toHaveProperty("hasUnknownSender");
});

test("a slow reactant is a note within its usual time, and hangs long after it", async () => {
  let work = () => sleep(20_000);
  const { cellar } = line(() => work());
  await sendAfter(cellar, times(10, 10));
  await sleep(45_000);
  expect(await why()).toMatchObject([{ cause: "reactant-busy", state: "note" }]);
  work = never;
  await sleep(minute);
  expect(await why()).toMatchObject([{ cause: "reactant-busy", state: "wrong" }]);
});

test("one failure of a slow sender's message is a note, several are wrong, and a success ends that", {
  tags: "long",
}, async () => {
  let work = () => {};
  const { cellar } = line(() => work());
  const states = async () => (await why()).map(({ state, cause }) => `${state} ${cause}`);
  await sendAfter(cellar, times(4, 2 * minute));
  await sleep(1_000);
  work = fail;
  await sendAfter(cellar, [2 * minute]);
  expect(await states()).toEqual(["note idle", "note reactant-fails"]);
  await sendAfter(cellar, times(2, 2 * minute));
  await sleep(90_000);
  expect(await states()).toEqual(["wrong reactant-fails"]);
  work = () => {};
  await sendAfter(cellar, [30_000]);
  expect(await states()).toEqual(["note idle"]);
});

test.each([0, 30])("values that cannot be encoded are named, after %i good ones", async (count) => {
  const { cellar } = line();
  await sendAfter(cellar, times(count, 100));
  steadily(() => cellar.transmit(Temperature, Number.NaN));
  await sleep(10_000);
  expect(linesOfFindings(await why())).toEqual([
    `wrong not-sent: cellar transmits values that do not fit the codec of ${topic}`,
  ]);
});

test("a reactant that falls behind gets a note", async () => {
  const { cellar } = line(() => sleep(200));
  steadily(() => cellar.transmit(Temperature, 11));
  await sleep(20_000);
  expect(await why()).toMatchObject([
    { state: "note", text: expect.stringMatching(/^office falls behind: \d+ messages wait$/) },
    { state: "ok" },
  ]);
});

test("failures are counted although their incidents are held back", async () => {
  const { cellar } = line(fail);
  await sendAfter(cellar, times(72, 200));
  await sleep(20_000);
  const [{ evidence }] = await why();
  expect(evidence).toMatch(/^72 times, the last time 2\d s ago$/);
});

test("a listener that has recovered is ok, however often it failed before", {
  tags: "long",
}, async () => {
  let work = fail;
  const { cellar } = line(() => work());
  steadily(() => cellar.transmit(Temperature, 11));
  await sleep(minute);
  work = () => {};
  expect(await why()).toMatchObject([{ state: "note" }, { state: "ok" }]);
});

test("explain says ok without a second sample only for a message that has just arrived", async () => {
  const { cellar, office } = line();
  const causesNow = async () => {
    const network = new Network(office);
    await network.ready;
    const causes = explain(network, topic).map(({ cause }) => cause);
    network.close();
    return causes;
  };
  await sendAfter(cellar, [0]);
  expect(await causesNow()).toEqual(["arrives"]);
  await sleep(10_000);
  expect(await causesNow()).toEqual(["idle"]);
});

test("a listener to a pattern is one before the first message", async () => {
  await open("cellar").transmit(Temperature, 11);
  await sleep(5_000);
  open("logs").reactRaw("dev.>", () => {});
  expect(await why()).toMatchObject([{ cause: "too-early", state: "unseen" }]);
});

test("late listeners of a kept type get no advice to keep it", async () => {
  const Tank = new Neuron("Tank", brewery, jsonCodec(), { keep: "tank" });
  await open("thermostat").transmit(Tank, { tank: "A" });
  await sleep(5_000);
  open("server").reactRaw("dev.>", () => {});
  open("office").react(Tank, () => {});
  const findings = await why(Tank.name);
  expect(linesOfFindings(findings)).toEqual([
    `note idle: thermostat keeps ${Tank.name}, and has sent no update since server subscribed`,
    "unseen too-early: Nothing is wrong between thermostat and office, and nothing has arrived",
  ]);
  expect(findings.map(({ remedy }) => remedy)).toEqual([
    undefined,
    expect.stringContaining("state()"),
  ]);
});

test("a late listener whose own neuron is not kept is told to change that first", async () => {
  const Tank = new Neuron("Tank", brewery, jsonCodec(), { keep: "tank" });
  await open("thermostat").transmit(Tank, { tank: "A" });
  await sleep(5_000);
  open("office").react(new Neuron("Tank", brewery, jsonCodec()), () => {});
  const finding = (await why(Tank.name)).find(({ cause }) => cause === "too-early");
  expect(finding.remedy).toMatch(/^give the neuron of office the same keep option, then read/);
});

test("a responder that replies is ok, under the request topic and under the reply topic", async () => {
  const till = open("till");
  await open("store").answer(Level, () => 1).ready;
  steadily(() => till.ask(Level, 0));
  for (const wanted of [topic, Level.answered.name]) {
    expect(linesOfFindings(await why(wanted))).toEqual([
      `ok arrives: store replies to ${topic} from till`,
    ]);
  }
});

test("a reply stream that runs for long does not hang", { tags: "long" }, async () => {
  const till = open("till");
  const stream = async function* () {
    for (;;) yield await sleep(200).then(() => 1);
  };
  await open("store").answer(Level, stream).ready;
  const read = async () => {
    for await (const _ of till.askAll(Level, 0, { timeoutMs: 10 * minute }));
  };
  steadily(read, 8_000);
  await sleep(25_000);
  expect((await why()).map(({ state }) => state)).toEqual(["ok"]);
});

test("replies that are all errors are neither ok nor wrong", async () => {
  const till = open("till");
  const refuse = () => Promise.reject(new AnswerError("no such tank"));
  await open("store").answer(Level, refuse).ready;
  steadily(() => till.ask(Level, 0));
  expect(linesOfFindings(await why())).toEqual([
    `note no-reply: store replies to ${topic} only with errors`,
  ]);
});

test("responders that wait for their turn with a slow requester are idle", {
  tags: "long",
}, async () => {
  const till = open("till");
  for (const name of "abcdef") await open(name).answer(Level, () => 1).ready;
  steadily(() => till.ask(Level, 0), 20_000);
  await sleep(165_000);
  const findings = await why();
  expect(findings.map(({ cause }) => cause)).toEqual(times(6, "idle"));
});

test("of two responders, the one that hangs is named", async () => {
  const till = open("till");
  await open("store").answer(Level, () => 1).ready;
  await open("depot").answer(Level, never).ready;
  steadily(() => till.ask(Level, 0, { timeoutMs: 1_000 }));
  await sleep(10_000);
  expect(linesOfFindings(await why())).toEqual([
    "wrong reactant-busy: The handler of depot is busy",
    `note no-reply: till gets no reply to some requests of ${topic}`,
    `ok arrives: store replies to ${topic} from till`,
  ]);
});

const wrongOf = async (wanted) =>
  (await why(wanted)).flatMap(({ state, cause }) => (state === "wrong" ? cause : []));

test("a responder is no problem before, between and after a few requests", async () => {
  const [asked, answered] = ["Adjust", "Adjusted"].map(
    (name) => new Neuron(name, brewery, jsonCodec()),
  );
  const Adjust = new Question(asked, answered);
  open("controller").answer(Adjust, (wanted) => wanted);
  expect(await why(asked.name)).toContainEqual(
    expect.objectContaining({ state: "note", text: `controller is ready for ${asked.name}` }),
  );
  const brewer = open("brewer");
  for (const gapMs of times(5, 1_000)) await Promise.all([brewer.ask(Adjust, 1), sleep(gapMs)]);
  await sleep(20_000);
  expect(await wrongOf(asked.name)).toEqual([]);
  await brewer.close();
  expect(await wrongOf(answered.name)).toEqual([]);
  expect(JSON.stringify(await why(asked.name))).not.toContain("spelling");
});

test("a requester that polled and has stopped is wrong", async () => {
  open("office").answer(Level, () => 1);
  const cellar = open("cellar");
  for (const gapMs of times(25, 500)) await Promise.all([cellar.ask(Level, 1), sleep(gapMs)]);
  await sleep(10_000);
  expect(await wrongOf(topic)).toEqual(["sender-stopped"]);
});

test.each([
  [5, []],
  [25, ["sender-stopped"]],
])("a kept value that pauses after %i updates", async (count, causes) => {
  const SetPoint = new Neuron("SetPoint", brewery, jsonCodec(), { keep: true });
  const cellar = open("cellar");
  open("office").state(SetPoint);
  for (const gapMs of times(count, 1_000))
    await sleep(gapMs).then(() => cellar.transmit(SetPoint, 1));
  await sleep(10_000);
  expect(await wrongOf(SetPoint.name)).toEqual(causes);
});
