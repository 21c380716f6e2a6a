/** A monitor in a plexus that discovers devices, against a real mosquitto. */
import { Flag } from "plexo/mqtt";
import { expect, test } from "vitest";
import { observeAt } from "../../support/monitor/observed.ts";
import { expectSoon, startHouse } from "./house.ts";

test("a monitor reports the retained and the live values that its own plexus discovers", async () => {
  const { broker, announce, retain, send } = await startHouse();
  await announce("switch/plug", { stat_t: "plug", cmd_t: "set/plug", avty_t: "online" });
  await retain("online", "online");
  await retain("plug", "ON");
  const { monitor, all } = await observeAt(`${broker.url}?discover`);
  const flags = () => all("message").filter(({ topic }) => topic === Flag.name);
  const last = () => {
    const { role, key, sender, payload } = flags().at(-1) ?? {};
    return { role, key, sender, value: payload && Flag.codec.decode(payload).value };
  };
  const own = { key: "switch/plug", sender: monitor.id };
  await expectSoon(last).toEqual({ ...own, role: "snapshot", value: true });
  await send("plug", "OFF");
  await expectSoon(last).toEqual({ ...own, role: "message", value: false });
  await send("online", "offline");
  const status = () => all("status").findLast(({ topic }) => topic === Flag.name);
  await expectSoon(status).toMatchObject({ ...own, status: "marked" });
  expect(all("type").find(({ topic }) => topic === Flag.name)?.kept?.hasKeys).toBe(true);
  await monitor.close();
  expect(all("loss")).toEqual([]);
});
