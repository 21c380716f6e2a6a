// @module-tag long
/** Failures that begin after `plexo why` has said "ok": it must name them, and never say "ok" again. */
import { Buffer } from "node:buffer";
import { Neuron, openGanglion } from "plexo";
import { msgpackCodec } from "plexo/msgpack";
import { expect, test } from "vitest";
import * as z from "zod";
import { freePort } from "../../../../test/support/free-port.ts";
import { Relay } from "../../../../test/support/relay.ts";
import { sleep, useSimulatedHost } from "../../../../test/support/simulated/host.ts";
import { brewery, findingsOf, topic } from "../../../../test/support/why/network.ts";
import { expectFailure, expectOk, patience, start } from "../../../../test/support/why/planted.ts";
import {
  anyPort,
  fail,
  linesOfFindings,
  never,
  Scene,
} from "../../../../test/support/why/scene.ts";

useSimulatedHost();

/** A failure of `Scene.line`, or of `Scene.shop`. */
const onLine = (plant, options) => async (scene) => {
  const line = await scene.line(options);
  return { urls: line.urls, plant: () => plant(line, scene) };
};
const inShop = (plant, options) => async (scene) => {
  const shop = await scene.shop(options);
  return { urls: shop.urls, plant: () => plant(shop, scene) };
};

/** The listener is restarted with another subscription. */
const relisten = (subscribe) => {
  return onLine(async ({ office, cellar }, scene) => {
    await office.plexus.close();
    subscribe((await scene.open("office", [cellar.url])).plexus, scene);
  });
};

/** `cellar` reaches `office` over `hall`, which is then restarted by `restart`. */
const bridged = (restart) => async (scene) => {
  const cellar = await scene.open("cellar", [anyPort]);
  const hall = await scene.open("hall", [cellar.url, anyPort]);
  const office = await scene.open("office", [`${anyPort}?peers=${hall.address}`]);
  await hall.plexus.adapt("dev.>");
  const Temperature = scene.neuron("Temperature");
  const subscription = office.plexus.react(Temperature, () => {});
  scene.repeat(() => cellar.plexus.transmit(Temperature, 11));
  const plant = async () => {
    if (restart === undefined) return subscription.unsubscribe();
    await hall.plexus.close();
    await restart(scene, cellar, `pubsub://${hall.address}`);
  };
  return { urls: [cellar.url, office.url], plant };
};

/** A pair whose binding end, `cellar`, closes. `replace` gets its address. */
const replaced = (replace) => async (scene) => {
  const cellar = await start(scene, "cellar", `pair://127.0.0.1:${await freePort()}?bind`);
  const url = `pair://${cellar.address}`;
  await start(scene, "office", url);
  const plant = async () => {
    await cellar.plexus.close();
    await replace(scene, cellar.address);
  };
  return { urls: [url], plant };
};

const smallQueue = { queue: { limit: 2, policy: "drop-newest" } };

/** These have their variant from the start in the other files. */
const failures = {
  "the sender's loop ends": [
    onLine(async (line) => {
      // Long enough for a usual interval.
      const count = line.cellar.plexus.statsOf(topic).sent + 30;
      while (line.cellar.plexus.statsOf(topic).sent <= count) await sleep(50);
      line.stop();
    }),
    /^wrong sender-stopped: cellar has stopped sending/,
  ],
  "the sender closes": [
    async (scene) => {
      const cellar = await scene.open("cellar", [anyPort]);
      const office = await scene.open("office", [`${anyPort}?peers=${cellar.address}`]);
      office.plexus.react(scene.neuron("Temperature"), () => {});
      scene.repeat(() => cellar.plexus.transmitRaw(topic, Buffer.from("1")));
      return { urls: [office.url], plant: () => cellar.plexus.close() };
    },
    /^wrong (sender-stopped|nobody-sends|connection)/,
  ],
  "the listener unsubscribes": [
    onLine(({ subscription }) => subscription.unsubscribe()),
    /^wrong nobody-listens/,
  ],
  "the listener gets another codec": [
    relisten((office) =>
      office.react(new Neuron("Temperature", brewery, msgpackCodec()), () => {}),
    ),
    /^wrong other-codec/,
  ],
  ...Object.fromEntries(
    ["Temprature", "temperature"].map((name) => [
      `the listener is renamed to ${name}`,
      [
        relisten((office, scene) => office.react(scene.neuron(name), () => {})),
        /^wrong other-name/,
      ],
    ]),
  ),
  "the listener gets an abbreviated name": [
    relisten((office, scene) => office.react(scene.neuron("Temp"), () => {})),
    /^unseen other-name: .*office listens to dev\.brewery\.Temp\.json/,
  ],
  "the listener changes to another type of the namespace": [
    relisten((office, scene) => office.react(scene.neuron("Milk"), () => {})),
    /^wrong nobody-listens/,
  ],
  "the peer of a pair changes to another type": [
    async (scene) => {
      const cellar = await start(scene, "cellar", "pair://127.0.0.1:0?bind");
      const url = `pair://${cellar.address}`;
      const { plexus } = await scene.open("office", [url]);
      const subscription = plexus.react(scene.neuron("Temperature"), () => {});
      const plant = () => {
        subscription.unsubscribe();
        plexus.react(scene.neuron("Press"), () => {});
      };
      return { urls: [url], plant };
    },
    /^wrong nobody-listens/,
  ],
  "the sender is renamed": [
    async (scene) => {
      const hall = await scene.open("hall", [anyPort]);
      const peers = `${anyPort}?peers=${hall.address}`;
      const cellar = await scene.open("cellar", [peers]);
      const office = await scene.open("office", [`${hall.url},${cellar.address}`]);
      office.plexus.react(scene.neuron("Temperature"), () => {});
      scene.repeat(() => cellar.plexus.transmit(scene.neuron("Temperature"), 11));
      const plant = async () => {
        await cellar.plexus.close();
        const { plexus } = await scene.open("cellar", [
          `pubsub://${cellar.address}?peers=${hall.address}`,
        ]);
        scene.repeat(() => plexus.transmitRaw("dev.brewery.Temprature.json", Buffer.from("1")));
      };
      return { urls: [hall.url], plant };
    },
    /other-name: cellar sends dev.brewery.Temprature.json, and office listens/,
  ],
  "the sender gets another schema": [
    async (scene) => {
      const cellar = await scene.open("cellar", [anyPort]);
      const office = await scene.open("office", [cellar.url]);
      const [Old, New] = [z.number(), z.string()].map((each) => scene.neuron("Temperature", each));
      office.plexus.react(Old, () => {});
      scene.repeat(() => cellar.plexus.transmit(Old, 11));
      const plant = async () => {
        await cellar.plexus.close();
        const { plexus } = await scene.open("cellar", [`pubsub://${cellar.address}`]);
        scene.repeat(() => plexus.transmit(New, "11"));
      };
      return { urls: [cellar.url], plant };
    },
    /^wrong schema: office cannot read what cellar sends/,
  ],
  "messages become undecodable": [
    onLine((line) => (line.send = () => line.cellar.plexus.transmitRaw(topic, Buffer.from("{")))),
    /^wrong undecodable/,
  ],
  "values can no longer be sent": [
    onLine((line) => (line.send = () => void line.cellar.plexus.transmit(line.Temperature, 11n))),
    /^wrong not-sent: cellar could not send/,
  ],
  "the reactant throws": [onLine((line) => (line.react = fail)), /^wrong reactant-fails/],
  "the reactant rejects": [
    onLine((line) => (line.react = async () => fail())),
    /^wrong reactant-fails/,
  ],
  "the reactant hangs": [onLine((line) => (line.react = never)), /^wrong reactant-busy/],
  "the reactant hangs, and its queue is full": [
    onLine((line) => (line.react = never), { reactant: smallQueue }),
    /^wrong queue: The reactant of office is too slow/,
  ],
  "the listener reads nothing more, and the sender's queue is full": [
    onLine(
      (line) => {
        line.react = never;
        line.send = () => line.cellar.plexus.transmit(line.Temperature, "x".repeat(500_000));
      },
      { sender: smallQueue, reactant: { queue: { limit: 1 } } },
    ),
    /^wrong (queue|reactant-busy)/,
  ],
  "the sender waits for more receivers": [
    onLine((line) => {
      line.stop();
      line.cellar.plexus.ready(topic, { receivers: 2 }).catch(() => {});
    }),
    /^wrong nobody-listens: cellar waits for 2 receivers/,
  ],
  "the sender can only listen": [
    async (scene) => {
      const line = await scene.line();
      const hall = await scene.open("hall", [anyPort]);
      line.office.plexus.infuse(await openGanglion(hall.url));
      const plant = async () => {
        await line.cellar.plexus.close();
        const { plexus } = await scene.open("cellar", [hall.url]);
        line.send = () => plexus.transmit(line.Temperature, 11);
      };
      return { urls: [hall.url], plant };
    },
    /^wrong not-sent: cellar has .* but can only listen/,
  ],
  "the listener gets a filter": [
    onLine(async ({ office, cellar, urls, Temperature }, scene) => {
      await office.plexus.close();
      const again = await scene.open("office", [[cellar.url, { ignored: [topic] }], anyPort]);
      again.plexus.react(Temperature, () => {});
      urls.push(again.url);
    }),
    /^wrong filter/,
  ],
  "the sender gets a filter": [
    async (scene) => {
      const url = `pubsub://127.0.0.1:${await freePort()}`;
      const cellar = await start(scene, "cellar", url);
      const office = await start(scene, "office", `${anyPort}?peers=${cellar.address}`);
      const urls = [office.url];
      const plant = async () => {
        await cellar.plexus.close();
        // Only a transport without the filter shows that cellar sends the type.
        urls.push((await start(scene, "cellar", anyPort, [url, { ignored: [topic] }])).url);
      };
      return { urls, plant };
    },
    /^wrong filter: office receives nothing from cellar/,
  ],
  "the listener gets another sender's address": [
    onLine(async ({ office, urls }, scene) => {
      await office.plexus.close();
      const attic = await scene.open("attic", [anyPort]);
      await start(scene, "office", attic.url);
      urls.push(attic.url);
    }),
    /^wrong connection: office receives nothing from cellar: they are not connected.* → name the sender's/,
  ],
  "nothing listens at the address": [replaced(() => {}), /^wrong connection: .*ECONNREFUSED/],
  "another transport listens at the address": [
    replaced((scene, address) => start(scene, "cellar", `pubsub://${address}`)),
    /^wrong connection: .*(PUB|PAIR)/,
  ],
  "the listener hides": [
    onLine(async ({ office, cellar, Temperature }, scene) => {
      await office.plexus.close();
      const again = await scene.open("office", [cellar.url], { visibility: "hidden" });
      again.plexus.react(Temperature, () => {});
    }),
    /^unseen no-answer: An unidentified program receives/,
  ],
  ...Object.fromEntries(
    ["cut", "stall"].map((how) => [
      `the connection breaks: ${how}`,
      [
        async (scene) => {
          const cellar = await scene.open("cellar", [anyPort]);
          const relay = await Relay.open();
          scene.atEnd(() => relay.close());
          relay.target = cellar.ganglia[0].address;
          const office = await scene.open("office", [
            `${anyPort}?peers=127.0.0.1:${relay.address.port}`,
          ]);
          office.plexus.react(scene.neuron("Temperature"), () => {});
          scene.repeat(() => cellar.plexus.transmitRaw(topic, Buffer.from("1")));
          const plant = () => {
            relay.target = undefined;
            relay[how]();
          };
          return { urls: [cellar.url, office.url], plant };
        },
        /^wrong (connection|no-answer)/,
      ],
    ]),
  ),
  "another program takes the pair": [
    async (scene) => {
      const cellar = await scene.open("cellar", ["pair://127.0.0.1:0?bind"]);
      const url = `pair://${cellar.address}`;
      const office = await scene.open("office", [url]);
      const Temperature = scene.neuron("Temperature");
      office.plexus.react(Temperature, () => {});
      scene.repeat(() => cellar.plexus.transmit(Temperature, 11));
      const plant = async () => {
        await office.plexus.close();
        await (await scene.open("logs", [url])).plexus.ready(topic);
        (await scene.open("office", [url])).plexus.react(Temperature, () => {});
      };
      return { urls: [url], plant };
    },
    /^wrong connection: cellar has refused a program.* → a pair has two/,
  ],
  "the listener moves to another multicast port": [
    async (scene) => {
      const port = await freePort();
      const url = (given) => `multicast://239.255.0.0/16:${given}?interface=127.0.0.1`;
      const cellar = await scene.open("cellar", [url(port)]);
      const office = await scene.open("office", [url(port)]);
      const Temperature = scene.neuron("Temperature");
      office.plexus.react(Temperature, () => {});
      scene.repeat(() => cellar.plexus.transmit(Temperature, 11));
      const plant = async () => {
        await office.plexus.close();
        (await scene.open("office", [url(port + 1)])).plexus.react(Temperature, () => {});
      };
      return { urls: [url(port)], plant };
    },
    /^wrong nobody-listens/,
  ],
  "the bridge forgets the type": [
    bridged((scene, cellar, url) => scene.open("hall", [cellar.url, url])),
    /^wrong bridge: .*hall is between them, but does not forward/,
  ],
  "the bridge loses a transport": [
    bridged((scene, cellar, url) => scene.open("hall", [`${url}?peers=${cellar.address}`])),
    /^wrong bridge: .*only one transport/,
  ],
};

/** These are also planted from the start. */
const failuresOfBothKinds = {
  "a bridge has another pattern": [
    bridged(async (scene, cellar, url) => {
      await (await scene.open("hall", [cellar.url, url])).plexus.adapt("dev.garden.>");
    }),
    /^wrong bridge: .*\(hall forwards dev\.garden\.>, which does not match\)/,
  ],
  "nobody listens behind a bridge": [
    bridged(undefined),
    /^wrong nobody-listens: .*hall forwards it, but no listener is behind/,
  ],
  "a listener has * for >": [
    relisten((office) => office.reactRaw("dev.brewery.*", () => {})),
    /^wrong pattern: office listens to dev\.brewery\.\*, .* → write "dev\.brewery\.>"/,
  ],
  "a reactant with concurrency hangs": [
    onLine((line) => (line.react = never), { reactant: { concurrency: 100_000 } }),
    /^wrong reactant-busy/,
  ],
  "one of two reactants hangs": [
    onLine((line) => {
      line.office.plexus.react(line.Temperature, () => {});
      line.react = never;
    }),
    /^wrong reactant-busy/,
  ],
  "one of two reactants throws": [
    onLine((line) => {
      line.office.plexus.react(line.Temperature, () => {});
      line.react = fail;
    }),
    /^wrong reactant-fails/,
  ],
  "a handler hangs": [
    inShop((shop) => (shop.handle = never)),
    /^wrong reactant-busy: The handler of store/,
  ],
  "a handler throws": [
    inShop((shop) => (shop.handle = fail)),
    /^wrong reactant-fails: store gets requests .* its handler throws/,
  ],
  "a handler ends only when its request has timed out": [
    inShop((shop) => {
      shop.timeoutMs = 300;
      shop.handle = (_, { signal }) => new Promise((end) => signal.addEventListener("abort", end));
    }),
    /^wrong no-reply: till gets no reply to its requests.*timed-out/,
  ],
  "the responder unsubscribes": [
    inShop((shop) => {
      shop.timeoutMs = 300;
      shop.subscription.unsubscribe();
    }),
    /^wrong no-reply: till gets no reply to its requests.*nobody/,
  ],
};

const cases = [
  ...Object.entries({ ...failures, ...failuresOfBothKinds }).map(([name, [setUp, wanted]]) => {
    return { name, when: "after success", setUp, wanted };
  }),
  ...Object.entries(failuresOfBothKinds).map(([name, [setUp, wanted]]) => {
    return { name, when: "from the start", setUp, wanted };
  }),
];

for (const { name, when, setUp, wanted } of cases) {
  test(`${when}, ${name}`, async (context) => {
    const { urls, plant } = await setUp(new Scene(context));
    if (when === "after success") await expectOk(context, urls);
    await plant();
    await expectFailure(context, urls, wanted);
  });
}

test("after success, one of two listeners gets a misspelt name", async (context) => {
  const scene = new Scene(context);
  const { urls, Temperature } = await scene.line();
  const logs = await scene.open("logs", urls);
  logs.plexus.react(Temperature, () => {});
  const run = async () => linesOfFindings(await findingsOf(topic, ...urls)).toSorted();
  const arrives = (name) => `ok arrives: ${name} gets ${topic} from cellar`;
  await expect.poll(run, patience).toEqual([arrives("logs"), arrives("office")]);
  await logs.plexus.close();
  const Misspelt = scene.neuron("Temprature");
  (await scene.open("logs", urls)).plexus.react(Misspelt, () => {});
  await expect
    .poll(run, patience)
    .toEqual([
      `note other-name: logs listens to ${Misspelt.name}, which nobody sends`,
      arrives("office"),
    ]);
});

// Some messages still arrive, so "ok" remains beside the finding.
test("after success, a slow peer fills the sender's queue", async (context) => {
  const scene = new Scene(context);
  const cellar = await scene.open("cellar", [["pair://127.0.0.1:0?bind", smallQueue]]);
  const urls = [`pair://${cellar.address}`];
  const office = await scene.open("office", urls);
  const Temperature = scene.neuron("Temperature");
  let isSlow = false;
  office.plexus.react(Temperature, () => isSlow && sleep(200), { queue: { limit: 1 } });
  await cellar.plexus.ready(topic);
  scene.repeat(() => cellar.plexus.transmit(Temperature, isSlow ? "x".repeat(500_000) : 11));
  await expectOk(context, urls);
  isSlow = true;
  await expect
    .poll(async () => linesOfFindings(await findingsOf(topic, ...urls)), patience)
    .toContainEqual(expect.stringMatching(/^(note|wrong) queue: A queue at cellar is full/));
});
