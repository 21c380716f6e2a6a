/** The gateway publishes no device's state for it. */
import { Flag, Reading } from "plexo/mqtt";
import { expect, test } from "vitest";
import { openSite } from "./site.ts";

const entity = (key, value) => ({ entity: key, name: key, platform: "sensor", value });

test("a reported state is refused with its command, and a device's own reading is taken", async () => {
  const { program, call } = await openSite();
  const [flags, readings] = [program.state(Flag), program.state(Reading)];
  await program.transmit(Flag, { ...entity("chiller", false), command: "SetFlag" });
  await program.transmit(Reading, entity("probe", 4));
  for (const { name } of [Flag, Reading])
    await expect.poll(async () => (await call(`/state/${name}`)).json.entries?.length).toBe(1);

  for (const [path, body, advice] of [
    [Flag.name, entity("chiller", true), "/topics/plexo.devices.SetFlag.json"],
    [`${Reading.name}?key=other`, entity("probe", 9), "takes no command"],
    [`${Reading.name}?key=probe`, entity("other", 9), "takes no command"],
  ] as const) {
    const { json } = await call(`/topics/${path}`, { body });
    expect(json).toMatchObject({ status: 409, detail: expect.stringContaining(advice) });
  }
  for (const gravity of [1.052, 1.05]) {
    await call(`/topics/${Reading.name}?key=float`, { body: entity("float", gravity) });
    await expect.poll(() => readings.entry("float")?.value.value).toBe(gravity);
  }
  expect([flags.entry("chiller").value.value, readings.entry("probe").value.value]).toEqual([
    false,
    4,
  ]);
  const paths = Object.keys((await call("/openapi.json")).json.paths);
  expect(paths).toContain(`/state/${Flag.name}`);
  expect(paths).toContain(`/topics/${Reading.name}`);

  await program.close();
  await expect
    .poll(async () => (await call(`/state/${Reading.name}/probe`)).json.isStale)
    .toBe(true);
  const { json } = await call(`/topics/${Reading.name}?key=probe`, { body: entity("probe", 9) });
  expect(json.status).toBe(409);
});
