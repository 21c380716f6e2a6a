/** The hook of docs/security.md, as printed, keeps a handler's internal errors from pages and HTTP callers. */
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { type HandlerHook, Neuron, Question } from "plexo";
import { connect } from "plexo/client";
import { ClientServer } from "plexo/client/server";
import { HttpGateway } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test, vi } from "vitest";
import { openPlexus } from "../../support/joined.ts";
import { blockWith } from "../../support/manual.ts";

const Deposit = new Question(
  new Neuron("Deposit", "com.parcels", jsonCodec<string>()),
  new Neuron("Deposited", "com.parcels", jsonCodec<string>()),
);

async function hookOfManual(): Promise<HandlerHook> {
  // Inside the checkout, where "plexo" is this package.
  const folder = mkdtempSync(resolve("build/hook-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "hook.ts");
  writeFileSync(file, blockWith("docs/security.md", "aroundHandler"));
  return ((await import(file)) as { aroundHandler: HandlerHook }).aroundHandler;
}

test("callers get a generic error or an intended one, and the log gets the cause", async () => {
  const log = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => log.mockRestore());
  const cause = new Error("insert into parcels (pin) values (4711)");
  const plexus = openPlexus({ aroundHandler: await hookOfManual() });
  plexus.answer(Deposit, (parcel) => {
    throw parcel === "heavy" ? Deposit.error("too heavy", { status: 422 }) : cause;
  });
  await using gateway = new HttpGateway(plexus, { types: [Deposit] });
  const server = createServer(gateway.handle);
  const pages = new ClientServer(plexus, { server, types: [Deposit] });
  onTestFinished(() => pages.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;

  await using page = connect(`ws://${address}`);
  await expect(page.ask(Deposit, "light")).rejects.toMatchObject({ message: "internal error" });
  await expect(page.ask(Deposit, "heavy")).rejects.toMatchObject({ message: "too heavy" });

  const post = async (parcel: string): Promise<unknown> => {
    const response = await fetch(`http://${address}/ask/${Deposit.asked.name}`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(parcel),
    });
    return await response.json();
  };
  expect(await post("light")).toMatchObject({ status: 500, detail: "internal error" });
  expect(await post("heavy")).toMatchObject({ status: 422, detail: "too heavy" });
  expect(log.mock.calls.map(([, error]: unknown[]) => error)).toEqual([cause, cause]);
});
