/** Requests with keys, from requesters that do not have the question's key. */
import { openGanglion, Question } from "plexo";
import { expect, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { answerByIndex, handedBackCountOf, Open } from "../../support/requests/keyed.ts";
import { freeAddresses, patient, quietPlexus, Receipt } from "../../support/requests/network.ts";
import { openSite } from "../http/site.ts";

async function openTills() {
  const [address] = await freeAddresses(1);
  const tills = [quietPlexus([]), quietPlexus([])];
  quietPlexus([await openGanglion(`pair://${address}?bind`), ...tills]);
  await answerByIndex(tills);
  return { tills, url: `pair://${address}` };
}

test("a requester whose question has no key reaches the responder of its key, or fails", async () => {
  const question = new Question(Open.asked, Receipt);
  const { url } = await openTills();
  const requester = quietPlexus([await openGanglion(url)]);
  const ask = (till: number) => requester.ask(question, { till }, patient);
  await expect(ask(7)).rejects.toThrow('nobody answers dev.shop.Open.json for the key "7"');
  const keys = [0, 1, 1, 0, 0, 0];
  expect(await Promise.all(keys.map(ask))).toEqual(keys);
});

test("plexo ask takes the key from the request", async () => {
  const { url, tills } = await openTills();
  const ask = (till: number) =>
    new TestShell().run("ask", Open.asked.name, `{"till":${till}}`, "--via", url);
  expect([(await ask(0)).stdout, (await ask(1)).stdout]).toEqual(["0\n", "1\n"]);
  expect((await ask(7)).stderr).toContain('for the key "7"');
  expect(tills.map(handedBackCountOf)).toEqual([0, 0]);
});

test("the gateway takes the key from the request, and refuses a permission with keys", async () => {
  const authorize = (_, token) => ({
    send: [token === "all" ? Open : { type: Open, keys: ["0"] }],
  });
  const { program, call } = await openSite({ authorize });
  await answerByIndex([program]);
  const ask = (token: string, till: number) =>
    call(`/ask/${Open.asked.name}`, {
      body: { till },
      headers: { authorization: `Bearer ${token}` },
    });
  const listed = () => call("/topics", { headers: { authorization: "Bearer all" } });
  await expect.poll(listed).toMatchObject({ text: expect.stringContaining(Open.asked.name) });
  expect(await ask("all", 0)).toMatchObject({ status: 200, text: "0" });
  expect((await ask("all", 7)).status).toBe(503);
  expect(await ask("one", 0)).toMatchObject({
    status: 403,
    text: expect.stringContaining("a permission with keys"),
  });
});
