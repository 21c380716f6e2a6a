/** Only an `AnswerError` reaches a caller with its text. Any other error stays with the responder. */
import { once } from "node:events";
import { createServer } from "node:http";
import { Neuron, Question } from "plexo";
import { connect } from "plexo/client";
import { ClientServer } from "plexo/client/server";
import { HttpGateway } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { openPlexus } from "../../support/joined.ts";

const secret = "insert into parcels (pin) values (4711)";
const receipt = z.string().refine((text) => text !== "invalid", secret);
const Deposit = new Question(
  new Neuron("Deposit", "com.parcels", jsonCodec<string>()),
  new Neuron("Deposited", "com.parcels", jsonCodec(receipt)),
);
const hidden = "the handler of com.parcels.Deposit.json failed; the responder's log has the reason";
const patient = { timeoutMs: 60_000 };

const failures = {
  thrown() {
    throw Object.assign(new Error(secret), { name: "QueryError", status: 409, data: secret });
  },
  rejected: () => Promise.reject(new TypeError(secret)),
  async *streamed() {
    yield "first";
    throw new Error(secret);
  },
  "invalid reply": () => "invalid",
};

function deposit(parcel) {
  if (parcel === "heavy") throw Deposit.error("too heavy", { status: 422 });
  return failures[parcel]();
}

async function openSite() {
  const plexus = openPlexus();
  const gateway = new HttpGateway(plexus, { types: [Deposit] });
  onTestFinished(() => gateway.close());
  const server = createServer(gateway.handle);
  const authorize = () => ({ send: [Deposit], answer: [Deposit] });
  const pages = new ClientServer(plexus, { server, types: [Deposit], authorize });
  onTestFinished(() => pages.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${server.address().port}`;
  const [page, client] = [connect(`ws://${address}`), connect(`ws://${address}`)];
  for (const each of [page, client]) onTestFinished(() => each.close());
  async function post(parcel) {
    const response = await fetch(`http://${address}/ask/${Deposit.asked.name}?timeout=1m`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(parcel),
    });
    return await response.json();
  }
  return { plexus, page, client, post };
}

test.each(["plexus", "client"])("a %s sends only the text of an AnswerError", async (kind) => {
  const site = await openSite();
  const reports = [];
  site[kind].on("incident", ({ message }) => reports.push(message));
  await site[kind].answer(Deposit, deposit).ready;
  const callers = [site.plexus, site.page];

  for (const caller of callers) {
    const error = await caller.ask(Deposit, "heavy", patient).catch((cause) => cause);
    expect(error).toMatchObject({ message: "too heavy", status: 422, thrownName: "AnswerError" });
  }
  expect(await site.post("heavy")).toMatchObject({ status: 422, detail: "too heavy" });
  expect(reports).toEqual([]);

  for (const parcel of Object.keys(failures)) {
    for (const caller of callers) {
      expect(await caller.ask(Deposit, parcel, patient).catch((cause) => cause)).toMatchObject({
        message: hidden,
        thrownName: "Error",
        status: undefined,
        data: undefined,
      });
    }
    expect(await site.post(parcel)).toMatchObject({ status: 500, detail: hidden });
    expect(reports.splice(0)).toContainEqual(expect.stringContaining(secret));
  }
});
