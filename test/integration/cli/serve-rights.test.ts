/** Every route of `plexo serve` that returns messages, with each kind of token. */
import { readFileSync, writeFileSync } from "node:fs";
import { WebSocketGanglion } from "plexo/websocket";
import { expect, test } from "vitest";
import {
  all,
  amounts,
  kindsIn,
  kindsOf,
  Login,
  onEachRoute,
  onEachSubscription,
  Price,
  publishToken,
  questions,
  routesOf,
  Stock,
  stock,
  subscribe,
} from "../../support/console/message-routes.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import { quietPlexus } from "../../support/wired.ts";

test.each(["the live history", "the log", "the log of an earlier run"])(
  "from %s, only the full token gets requests and replies",
  { timeout: 120_000 },
  async (source) => {
    const path = makeFolder();
    writeFileSync(path("publish"), `${Price.answered.name} ${publishToken}\n`, { mode: 0o600 });
    const start = async () =>
      startServe([
        `pair://127.0.0.1:${await freePort()}?bind`,
        ...["--token-file", path("admin"), "--read-token-file", path("read")],
        ...["--publish-token-file", path("publish")],
        ...(source === "the live history" ? [] : ["--log", path("log.mcap"), "--max-size", "1GB"]),
      ]);
    let served = await start();
    const holders = () => [served, served.reader, served.as(publishToken), served.as("wrong")];
    const subscriptions = await Promise.all(holders().map(subscribe));
    const token = readFileSync(path("admin"), "utf8").trim();
    const [backend, frontend] = ["backend", "frontend"].map((name) =>
      quietPlexus({ name, ganglia: [new WebSocketGanglion({ url: served.socketUrl, token })] }),
    );
    for (const question of [Login, Price])
      await backend.answer(question, () => ({ amount: amounts.reply })).ready;
    await backend.answer(Stock, () => ({ amount: stock })).ready;
    const received = () => subscriptions.map((texts) => Object.values(texts).map(kindsIn));
    await expect
      .poll(async () => {
        for (const { answered } of [Price, Stock])
          await backend.transmit(answered, { amount: amounts.reading });
        for (const question of questions) await frontend.ask(question, { amount: amounts.request });
        return received();
      })
      .toEqual([
        [all, all, all, ["reading"], all, ["reading"]],
        onEachSubscription(["reading"]),
        onEachSubscription([]),
        onEachSubscription([]),
      ]);
    await expect
      .poll(async () => {
        await frontend.ask(Stock, { amount: amounts.request });
        return await served.reader.call("values", { topic: Stock.answered.name, limit: 1 });
      })
      .toMatchObject({ entries: [{ content: { json: expect.stringContaining(`${stock}`) } }] });
    if (source === "the log of an earlier run") {
      await served.stop();
      served = await start();
    }

    const [full, reader, ...refused] = holders().map((each) => routesOf(each, path));
    const withReplies = onEachRoute(full.withCalls, expect.arrayContaining(["reply"]));
    await expect.poll(() => kindsOf(full.withCalls), { timeout: 30_000 }).toEqual(withReplies);
    expect(await kindsOf(reader.withCalls)).toEqual(onEachRoute(reader.withCalls, ["reading"]));
    const withoutCalls = expect.toBeOneOf([[], ["reading"]]);
    expect(await kindsOf(reader.others)).toEqual(onEachRoute(reader.others, withoutCalls));
    for (const { withCalls, others } of refused) {
      const routes = { ...withCalls, ...others };
      expect(await kindsOf(routes)).toEqual(onEachRoute(routes, []));
    }
  },
);
