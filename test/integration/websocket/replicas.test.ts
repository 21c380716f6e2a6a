/** Only the server of a client knows its user, so that server handles the client's requests. */
import { expect, test } from "vitest";
import { Bus, collect, patient, quietPlexus } from "../../support/requests/network.ts";
import { countTo, Double, serve, until, visit } from "./site.ts";

test.each(["own", "nested"])(
  "a page with a user prefers the %s handler of its server",
  async (place) => {
    const bus = new Bus();
    const runs: string[] = [];
    const start = async (name: string) => {
      const server = await serve({ authorize: (_, user) => ({ user, send: [Double] }) });
      server.plexus.infuse(await bus.open());
      const responder = place === "own" ? server.plexus : quietPlexus([]);
      if (responder !== server.plexus) server.plexus.infuse(responder);
      const handler = responder.answer(Double, (_, call) =>
        runs.push(`${name} ${server.ganglion.userOf(call)}`),
      );
      await handler.ready;
      return { ...server, handler };
    };
    const runsOf = async ({ plexus }, responderCount = 2): Promise<string[]> => {
      await until(async () => {
        const replies = await collect(plexus.askAll(Double, 0));
        expect(replies.filter(({ error }) => !error)).toHaveLength(responderCount);
      });
      runs.length = 0;
      for (const each of countTo(4)) await plexus.ask(Double, each, patient);
      return [...new Set(runs)].sort();
    };
    const [one, two] = [await start("one"), await start("two")];
    expect(await runsOf(await visit(one))).toEqual(["one undefined", "two undefined"]);
    const page = await visit(one, { token: "ann" });
    expect(await runsOf(page)).toEqual(["one ann"]);
    page.cut();
    page.restore(two);
    await until(() => expect([...two.ganglion.clients]).toHaveLength(1));
    expect(await runsOf(page)).toEqual(["two ann"]);
    two.handler.unsubscribe();
    expect(await runsOf(page, 1)).toEqual([expect.stringMatching(/^one /)]);
  },
);
