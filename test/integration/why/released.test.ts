// @module-tag long
/** `plexo why` with programs of release 0.2, and the `why` of that release with current programs. */
import { execFile } from "node:child_process";
import process from "node:process";
import { afterAll, beforeAll, test, vi } from "vitest";
import { linesOf } from "../../support/cli/shell.ts";
import { ReleasedPackage } from "../../support/released-package.ts";
import { findingsOf, topic } from "../../support/why/network.ts";
import { expectFailure, expectOk, patience } from "../../support/why/planted.ts";
import { anyPort, detailsOf, fail, never, Scene } from "../../support/why/scene.ts";

vi.setConfig({ maxConcurrency: 20, testTimeout: 180_000 });
let released;
let api;

beforeAll(async () => {
  released = new ReleasedPackage("e1bdc62a");
  api = { ...(await released.load("index")), ...(await released.load("codec/json")) };
});

afterAll(() => released.remove());

const current = async (urls) => detailsOf(await findingsOf(topic, ...urls));

/** Its findings, with their remedies. */
function old(urls) {
  const args = [released.file("cli/main"), "why", topic, ...urls.flatMap((url) => ["--via", url])];
  return new Promise((resolve) => {
    execFile(process.execPath, args, (_, stdout, stderr) => {
      resolve(stderr === "" && stdout !== "" ? detailsOf(linesOf(stdout)) : [stderr]);
    });
  });
}

const smallQueue = { reactant: { queue: { limit: 1, policy: "drop-newest" } } };

test.concurrent.for([
  ["stops", "line", (line) => line.stop(), /^unseen idle/],
  ["hangs", "line", (line) => (line.react = never), /^unseen reactant-busy/],
  ["throws", "line", (line) => (line.react = fail), /^unseen reactant-fails/],
  ["replies no more", "shop", (shop) => (shop.handle = never), /^unseen no-reply/],
])(
  "a released program that %s after success is not ok",
  async ([, kind, plant, wanted], context) => {
    const { expect } = context;
    const programs = await new Scene(context, api)[kind]();
    const run = () => current(programs.urls);
    await expect.poll(run, patience).toEqual([expect.stringMatching(/^ok arrives/)]);
    plant(programs);
    await expect.poll(run, patience).toEqual([expect.stringMatching(wanted)]);
  },
);

test.concurrent("the patterns of a released bridge are called unknown", async (context) => {
  const scene = new Scene(context);
  const cellar = await scene.open("cellar", [anyPort]);
  const hall = await new Scene(context, api).open("hall", [cellar.url, anyPort]);
  await hall.plexus.adapt("dev.garden.>");
  const Temperature = scene.neuron("Temperature");
  (await scene.open("office", [hall.url])).plexus.react(Temperature, () => {});
  scene.repeat(() => cellar.plexus.transmit(Temperature, 11));
  const { expect } = context;
  await expect
    .poll(() => findingsOf(topic, cellar.url), patience)
    .toMatchObject([
      {
        state: "wrong",
        remedy: `check that hall calls adapt with a pattern that matches ${topic}`,
      },
    ]);
});

test.concurrent("after success, a released bridge gets another pattern", async (context) => {
  const [scene, releasedScene] = [new Scene(context), new Scene(context, api)];
  const cellar = await scene.open("cellar", [anyPort]);
  const hall = await releasedScene.open("hall", [cellar.url, anyPort]);
  await hall.plexus.adapt("dev.>");
  const Temperature = scene.neuron("Temperature");
  (await scene.open("office", [hall.url])).plexus.react(Temperature, () => {});
  scene.repeat(() => cellar.plexus.transmit(Temperature, 11));
  await expectOk(context, [cellar.url]);
  await hall.plexus.close();
  const again = await releasedScene.open("hall", [cellar.url, `pubsub://${hall.address}`]);
  await again.plexus.adapt("dev.garden.>");
  await expectFailure(context, [cellar.url], /^wrong .* → check that hall calls adapt with a/);
});

test.concurrent("after success, another released program takes the pair", async (context) => {
  const scene = new Scene(context, api);
  const Temperature = scene.neuron("Temperature");
  const cellar = await scene.open("cellar", ["pair://127.0.0.1:0?bind"]);
  const urls = [`pair://${cellar.address}`];
  const office = await scene.open("office", urls);
  office.plexus.react(Temperature, () => {});
  scene.repeat(() => cellar.plexus.transmit(Temperature, 11));
  await expectOk(context, urls);
  await office.plexus.close();
  await (await scene.open("logs", urls)).plexus.ready(topic);
  (await scene.open("office", urls)).plexus.react(Temperature, () => {});
  await expectFailure(context, urls, /^wrong connection: cellar has refused .* → a pair has two/);
});

test.concurrent("after success, a program of 0.1 replaces the listener", async (context) => {
  const scene = new Scene(context);
  const first = new ReleasedPackage();
  scene.atEnd(() => first.remove());
  const { Plexus } = await first.load("index");
  const { PubSubGanglion } = await first.load("ganglion/pubsub");
  const { cellar, office, urls } = await scene.line();
  await expectOk(context, urls);
  await office.plexus.close();
  const peers = [cellar.ganglia[0].address];
  const plexus = new Plexus({ ganglia: [new PubSubGanglion({ peers })] });
  plexus.on("incident", () => {});
  scene.atEnd(() => plexus.close());
  plexus.reactRaw("dev.brewery.Press.bytes", () => {});
  await expectFailure(context, urls, /^unseen stranger: cellar is connected to plexo 0\.1\.0/);
});

test.concurrent.for([
  ["current", "released"],
  ["released", "current"],
])("the %s why finds the causes that %s programs report", async ([command], context) => {
  const { expect } = context;
  const scene = new Scene(context, command === "current" ? api : undefined);
  const run = command === "released" ? old : current;
  const finds = (urls, wanted) => {
    return expect.poll(() => run(urls), patience).toContainEqual(expect.stringMatching(wanted));
  };
  const line = await scene.line(smallQueue);
  line.office.plexus.reactRaw("dev.garden.>", () => {});
  await expect.poll(() => run(line.urls), patience).toEqual([expect.stringMatching(/^ok arrives/)]);
  line.react = never;
  await finds(line.urls, /queue: The reactant of office is too slow/);

  const cellar = await scene.open("cellar", ["pair://127.0.0.1:0?bind"]);
  const url = `pair://${cellar.address}`;
  await scene.open("logs", [url]);
  await cellar.plexus.ready(topic);
  await cellar.plexus.transmit(line.Temperature, 11);
  await scene.open("office", [url]);
  await finds([url], /cellar has refused .* → a pair has two/);
});
