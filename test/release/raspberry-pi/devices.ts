/**
 * The cellar's three tanks with their devices, and the webhook.
 * Each line of input changes tanks, as in `{"A":{"hasProbe":false}}`. It prints the tanks at each tick and each switch, and the alerts.
 */
import { createServer } from "node:http";
import process from "node:process";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import {
  bootEspHome,
  bootISpindel,
  bootShelly,
  bootTasmota,
  type Device,
  type Wiring,
} from "./firmwares.ts";

export interface Tank {
  celsius: number;
  /** How far the temperature falls at each tick while the chiller runs, and rises otherwise. */
  drift: number;
  isCooling: boolean;
  hasProbe: boolean;
  /** The Tasmota's third probe is in this tank, and not in the room. */
  hasSpareProbe: boolean;
  hasPower: boolean;
  /** The relay ignores commands. */
  isStuck: boolean;
}

export type TankName = "A" | "B" | "C";
export type Tanks = Record<TankName, Tank>;

const tickMs = 500;
const roomCelsius = 22.5;
const firmwares = { A: [bootTasmota], B: [bootEspHome, bootISpindel], C: [bootShelly] };
const names = ["A", "B", "C"] as const;
const initial: Tank = {
  celsius: 14,
  drift: 0,
  isCooling: false,
  hasProbe: true,
  hasSpareProbe: false,
  hasPower: true,
  isStuck: false,
};
const tanks: Tanks = { A: { ...initial }, B: { ...initial }, C: { ...initial } };
const running = new Map<TankName, readonly Device[]>();

function print(): void {
  console.log(`tanks ${JSON.stringify(tanks)}`);
}

function wiringOf(tank: Tank): Wiring {
  return {
    readCelsius: () => (tank.hasProbe ? tank.celsius : undefined),
    readSpareCelsius: () =>
      Object.values(tanks).find((each) => each.hasSpareProbe)?.celsius ?? roomCelsius,
    isOn: () => tank.isCooling,
    switchTo: (isOn) => {
      if (tank.isStuck || tank.isCooling === isOn) return;
      tank.isCooling = isOn;
      print();
    },
  };
}

function applyPower(name: TankName): void {
  const tank = tanks[name];
  if (tank.hasPower === running.has(name)) return;
  if (tank.hasPower) {
    const devices = firmwares[name].map((boot) => boot(wiringOf(tank)));
    running.set(name, devices);
    return;
  }
  for (const { client } of running.get(name) ?? []) client.end(true);
  running.delete(name);
  tank.isCooling = false;
}

for (const name of names) applyPower(name);
setInterval(() => {
  for (const tank of Object.values(tanks))
    tank.celsius += tank.isCooling ? -tank.drift : tank.drift;
  for (const { measure } of [...running.values()].flat()) measure();
  print();
}, tickMs);
createInterface(process.stdin).on("line", (line) => {
  const changes = JSON.parse(line) as Partial<Record<TankName, Partial<Tank>>>;
  for (const name of names) {
    Object.assign(tanks[name], changes[name]);
    applyPower(name);
  }
  print();
  console.log("changed");
});

createServer((request, response) => {
  void json(request).then((body) => {
    const { alerts } = body as { alerts: { labels: Record<string, string>; status: string }[] };
    for (const { labels, status } of alerts)
      console.log(`${labels.alertname} ${status} ${labels.key}`);
    return response.end();
  });
}).listen(5001, "127.0.0.1");
