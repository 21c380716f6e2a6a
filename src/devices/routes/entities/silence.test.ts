import { describe, expect, test } from "vitest";
import { startDevices } from "../../../../test/support/routed.ts";
import { Flag, Reading } from "../../discovery/types.ts";

describe.each([
  {
    family: "Tasmota",
    online: ["tele/tank/LWT", "Online"],
    probe: ["tele/tank/SENSOR", { DS18B20: { Temperature: 4 } }],
    relay: ["stat/tank/POWER", "ON"],
  },
  {
    family: "Shelly",
    online: ["tank/online", true],
    probe: ["tank/status/temperature:100", { tC: 4 }],
    relay: ["tank/status/switch:0", { output: true }],
  },
])("the silence limit of a $family", ({ online, probe, relay }) => {
  function start() {
    const scene = startDevices({}, 100);
    scene.replay(...online);
    scene.send(...relay);
    const after = async (ms) => {
      scene.clock.advance(ms);
      const all = [Reading, Flag].map((each) => scene.kept(each, ({ value }) => value));
      return (await Promise.all(all)).flatMap((each) => Object.values(each));
    };
    return { ...scene, after };
  }

  test("spares a lone relay, and does not trust a retained measurement", async () => {
    const { replay, after } = start();
    replay(...probe);
    replay(...online);
    expect(await after(0)).toEqual([{ stale: 4 }, true]);
    expect(await after(1_000)).toEqual([{ stale: 4 }, true]);
  });

  test("counts for each probe, and for a relay while its whole device is silent", async () => {
    const { send, after } = start();
    send(...probe);
    expect(await after(99)).toEqual([4, true]);
    send(...relay);
    expect(await after(1)).toEqual([{ stale: 4 }, true]);
    expect(await after(99)).toEqual([{ stale: 4 }, { stale: true }]);
    send(...probe);
    expect(await after(99)).toEqual([4, true]);
  });

  test("does not revive a relay's state from before an outage", async () => {
    const { send, after } = start();
    send(...probe);
    await after(100);
    send(online[0], "false");
    send(...online);
    send(...probe);
    expect(await after(0)).toEqual([4, { stale: true }]);
  });
});
