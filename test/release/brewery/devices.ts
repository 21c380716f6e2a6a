/** Devices on MQTT: thermometers with the tanks' true temperatures, and the relay of a chiller. */
import { connect } from "mqtt";
import { type History, readingItem, readingLimitMs } from "./history.ts";

export const thermometers = ["thermometer-a", "thermometer-b"];

/** @returns The operator's switches. At rest, the temperatures stay as they are. */
export function startDevices(url: string, history: History) {
  const [name, needs] = ["thermometers", ["device-broker", "device-bridge"]];
  const run = { name, place: name, network: "cellar", needs, startMs: 0, upMs: 0, endMs: Infinity };
  const switches = { silent: new Set<string>(), isResting: false };
  const client = connect(url, { queueQoSZero: false, reconnectPeriod: 500 }).on("error", () => {});
  client.on("connect", () => {
    for (const device of thermometers) {
      const config = JSON.stringify({
        state_topic: device,
        unit_of_measurement: "°C",
        expire_after: readingLimitMs / 1_000,
      });
      client.publish(`homeassistant/sensor/${device}/config`, config, { retain: true });
    }
    const config = JSON.stringify({ command_topic: "chiller", state_topic: "chiller/state" });
    client.subscribe("chiller", () => {
      client.publish("homeassistant/switch/chiller/config", config, { retain: true });
    });
  });
  const relay = { isOn: false, hasMissed: false };
  const reportRelay = () => client.publish("chiller/state", relay.isOn ? "ON" : "OFF", () => {});
  client.on("message", (_, text) => {
    const isOn = String(text) === "ON";
    // The radio loses the first command of each change.
    relay.hasMissed = isOn !== relay.isOn && !relay.hasMissed;
    if (relay.hasMissed) return;
    if (isOn !== relay.isOn) history.add("switched", run, { isOn });
    relay.isOn = isOn;
    reportRelay();
  });
  let step = 0;
  setInterval(() => {
    if (!switches.isResting) step += 1;
    reportRelay();
    for (const [index, device] of thermometers.entries()) {
      const value = (4_000 + index * 14_000 + step) / 1_000;
      const item = readingItem({ entity: `sensor/${device}`, value, unit: "°C" });
      const isSilent = switches.silent.has(device);
      if (!switches.isResting) history.add("sent", run, { ...item, clockMs: Date.now(), isSilent });
      if (!isSilent) client.publish(device, `${value}`, () => {});
    }
  }, 1_000);
  return switches;
}
