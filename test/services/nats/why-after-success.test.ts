// @module-tag long
/** Failures over NATS that begin after `plexo why` has reported "ok". */
import { inject, test, vi } from "vitest";
import { NatsServer } from "../../support/nats-server.ts";
import { allNeed } from "../../support/platform.ts";
import { findingsOf, topic } from "../../support/why/network.ts";
import { expectFailure, expectOk, patience } from "../../support/why/planted.ts";
import { Scene } from "../../support/why/scene.ts";

// They wait most of the time.
vi.setConfig({ maxConcurrency: 20, testTimeout: 180_000 });
allNeed("POSIX signals");

/** @param denied By user, the operation that the server denies for `dev.>`. */
function users(denied = {}) {
  const lines = ["cellar", "office", "observer"].map((user) => {
    const rules = denied[user] ? `, permissions: { ${denied[user]}: { deny: "dev.>" } }` : "";
    return `{ user: ${user}, password: a${rules} }`;
  });
  return `authorization: { users: [${lines.join(", ")}] }\nno_auth_user: observer`;
}

/** `cellar` sends steadily to `office`. `start` starts either one, with a query for its URL. */
async function line(context) {
  const scene = new Scene(context);
  const server = await NatsServer.start(inject("natsServer"), { configuration: users() });
  scene.atEnd(() => server[Symbol.asyncDispose]());
  const url = `nats://${server.address}`;
  const Temperature = scene.neuron("Temperature");
  const start = async (user, query = "") => {
    const { plexus } = await scene.open(user, [[url + query, { user, password: "a" }]]);
    if (user === "cellar") scene.repeat(() => plexus.transmit(Temperature, 11));
    else plexus.react(Temperature, () => {});
    return plexus;
  };
  const programs = { cellar: await start("cellar"), office: await start("office") };
  return { server, url, programs, start };
}

const changes = {
  reload: (server) => server.reload(),
  async restart(server) {
    await server.stop();
    await server.restart();
  },
};

for (const [how, apply] of Object.entries(changes)) {
  test.concurrent.for([
    ["publish", "cellar", /^wrong permission: The server does not let cellar send/],
    ["subscribe", "office", /^wrong permission: The server does not let office listen to/],
  ])(`a server ${how} revokes the permission to %s`, async ([act, user, wanted], context) => {
    const { server, url } = await line(context);
    await expectOk(context, [url]);
    server.configure(users({ [user]: act }));
    await apply(server);
    await expectFailure(context, [url], wanted);
  });
}

test.concurrent("a revoked subscription is no longer reported once it has worked again", async (context) => {
  const { server, url, programs } = await line(context);
  const { expect } = context;
  const received = () => programs.office.statsOf(topic).received;
  await expect.poll(received, patience).toBeGreaterThan(0);
  server.configure(users({ office: "subscribe" }));
  await server.reload();
  await expectFailure(context, [url], /^wrong permission/);
  server.configure(users());
  await changes.restart(server);
  await expectOk(context, [url]);
  await programs.cellar.close();
  await expectFailure(context, [url], /^\w+ (idle|sender-stopped)/);
  expect((await findingsOf(topic, url)).map(({ cause }) => cause)).not.toContain("permission");
});

test.concurrent.for([
  ["cellar", /^unseen nobody-listens/, /^unseen nobody-sends: .*office has received/],
  ["office", /^unseen nobody-sends/, /^unseen nobody-listens/],
])("%s restarts with another prefix", async ([name, atNew, atOld], context) => {
  const { url, programs, start } = await line(context);
  const query = "?prefix=plant8";
  const both = [url, url + query];
  await expectOk(context, both);
  await programs[name].close();
  await start(name, query);
  await Promise.all([
    expectFailure(
      context,
      both,
      /^wrong connection: office receives nothing from cellar.*\(prefix plant8\)/,
    ),
    expectFailure(context, [url + query], atNew),
    expectFailure(context, [url], atOld),
  ]);
});
