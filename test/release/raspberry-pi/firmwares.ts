/** The MQTT side of four firmwares, with the names that docs/raspberry-pi.md uses. Each function is one boot. */
import { connect, type MqttClient } from "mqtt";

/** What a device is wired to. */
export interface Wiring {
  /** Undefined while the probe is broken. */
  readonly readCelsius: () => number | undefined;
  readonly readSpareCelsius: () => number;
  readonly isOn: () => boolean;
  readonly switchTo: (isOn: boolean) => void;
}

export interface Device {
  readonly client: MqttClient;
  /** Called at the device's reporting interval. */
  readonly measure: () => void;
}

interface Presence {
  readonly topic: string;
  readonly online: string;
  readonly offline: string;
}

interface RpcRequest {
  readonly id: number;
  readonly src: string;
  readonly method: string;
  readonly params?: { readonly on?: boolean };
}

function connectDevice(presence?: Presence) {
  const client = connect("mqtt://127.0.0.1", {
    protocolVersion: 4,
    reconnectPeriod: 200,
    resubscribe: false,
    queueQoSZero: false,
    ...(presence && { will: { topic: presence.topic, payload: presence.offline, retain: true } }),
  });
  const send = (topic: string, payload: unknown, retain = false): void => {
    const text = typeof payload === "string" ? payload : JSON.stringify(payload);
    client.publish(topic, text, { retain });
  };
  client.on("error", () => {});
  if (presence) client.on("connect", () => send(presence.topic, presence.online, true));
  return { client, send };
}

const onOrOff = (isOn: boolean): string => (isOn ? "ON" : "OFF");
const rounded = (celsius: number): number => Math.round(celsius * 10) / 10;

/** It numbers the probes that it finds at boot, in the order of their ids. The beer's is the first of three. */
export function bootTasmota({ readCelsius, readSpareCelsius, isOn, switchTo }: Wiring): Device {
  const presence = { topic: "tele/fridge/LWT", online: "Online", offline: "Offline" };
  const { client, send } = connectDevice(presence);
  const probes = [
    { id: "00000566CC39", read: readCelsius },
    { id: "0000059352D4", read: () => 18.1 },
    { id: "000005937C90", read: readSpareCelsius },
  ].filter(({ read }) => read() !== undefined);
  const sensors = (): object => {
    const members = probes.flatMap(({ id, read }, index): [string, object][] => {
      const celsius = read();
      if (celsius === undefined) return [];
      return [[`DS18B20-${index + 1}`, { Id: id, Temperature: rounded(celsius) }]];
    });
    return { Time: "2027-01-04T10:00:00", ...Object.fromEntries(members), TempUnit: "C" };
  };
  const state = (): object => ({ Time: "2027-01-04T10:00:00", Heap: 25, POWER: onOrOff(isOn()) });
  client.on("connect", () => client.subscribe("cmnd/fridge/#"));
  client.on("message", (topic, payload) => {
    const [command, text] = [topic.replace("cmnd/fridge/", "").toUpperCase(), String(payload)];
    if (/^POWER1?$/.test(command)) {
      if (text !== "") switchTo(text === "ON");
      send("stat/fridge/RESULT", { POWER: onOrOff(isOn()) });
      send("stat/fridge/POWER", onOrOff(isOn()));
    }
    if (command !== "STATUS") return;
    if (text === "10") send("stat/fridge/STATUS10", { StatusSNS: sensors() });
    if (text === "11") send("stat/fridge/STATUS11", { StatusSTS: state() });
  });
  const measure = (): void => {
    send("tele/fridge/STATE", state());
    send("tele/fridge/SENSOR", sensors());
  };
  return { client, measure };
}

export function bootEspHome({ readCelsius, isOn, switchTo }: Wiring): Device {
  const presence = { topic: "cellar/status", online: "online", offline: "offline" };
  const { client, send } = connectDevice(presence);
  const [probe, relay] = ["cellar/sensor/beer", "cellar/switch/chiller"];
  const announce = (path: string, config: object): void => {
    const device = { avty_t: presence.topic, dev: { ids: "020000aabb02", name: "cellar" } };
    send(`homeassistant/${path}/config`, { ...config, ...device }, true);
  };
  const reportRelay = (): void => send(`${relay}/state`, onOrOff(isOn()), true);
  client.on("connect", () => {
    const measurement = { unit_of_meas: "°C", dev_cla: "temperature", stat_cla: "measurement" };
    announce("sensor/cellar/beer", { name: "Beer", stat_t: `${probe}/state`, ...measurement });
    const topics = { stat_t: `${relay}/state`, cmd_t: `${relay}/command` };
    announce("switch/cellar/chiller", { name: "Chiller", ...topics });
    client.subscribe(topics.cmd_t);
    reportRelay();
  });
  client.on("message", (_, payload) => {
    const wasOn = isOn();
    switchTo(String(payload) === "ON");
    if (isOn() !== wasOn) reportRelay();
  });
  const measure = (): void => send(`${probe}/state`, readCelsius()?.toFixed(1) ?? "nan", true);
  return { client, measure };
}

/** From generation 2, it reports only changes, and a temperature only if it has moved by half a degree. */
export function bootShelly({ readCelsius, isOn, switchTo }: Wiring): Device {
  const presence = { topic: "lager/online", online: "true", offline: "false" };
  const { client, send } = connectDevice(presence);
  const src = "shellyplus1-020000aabb03";
  const relay = (): object => ({ id: 0, source: "MQTT", output: isOn() });
  const probe = (): object => {
    const celsius = readCelsius();
    if (celsius === undefined) return { id: 100, tC: null, tF: null, errors: ["read"] };
    return { id: 100, tC: rounded(celsius), tF: rounded(celsius * 1.8 + 32) };
  };
  const notify = (params: object): void =>
    send("lager/events/rpc", { src, dst: "lager/events", method: "NotifyStatus", params });
  const call = ({ method, params }: RpcRequest): object | undefined => {
    if (method === "Shelly.GetStatus")
      return { "switch:0": relay(), "temperature:100": probe(), sys: { uptime: 60 } };
    if (method !== "Switch.Set") return undefined;
    const wasOn = isOn();
    switchTo(params?.on === true);
    if (isOn() !== wasOn) notify({ "switch:0": relay() });
    return { was_on: wasOn };
  };
  client.on("connect", () => client.subscribe(["lager/rpc", "shellies/command"]));
  client.on("message", (topic, payload) => {
    if (topic === "lager/rpc") {
      const request = JSON.parse(String(payload)) as RpcRequest;
      const result = call(request);
      const outcome = result ? { result } : { error: { code: 404, message: "No handler" } };
      send(`${request.src}/rpc`, { id: request.id, src, dst: request.src, ...outcome });
    } else if (String(payload) === "announce") {
      const info = { name: null, id: src, mac: "020000AABB03", model: "SNSW-001X16EU", gen: 2 };
      for (const prefix of ["shellies", "lager"]) send(`${prefix}/announce`, info);
    }
  });
  let reported = readCelsius();
  const measure = (): void => {
    const celsius = readCelsius();
    if (celsius === reported || Math.abs((celsius ?? NaN) - (reported ?? NaN)) < 0.5) return;
    reported = celsius;
    notify({ "temperature:100": probe() });
  };
  return { client, measure };
}

/** It has no presence topic, and sends each part of a report on a topic of its own. */
export function bootISpindel(): Device {
  const { client, send } = connectDevice();
  const measure = (): void => {
    const temperature = 18.6; // It has a thermometer of its own.
    const parts = { tilt: 52.3, temperature, temp_units: "C", battery: 3.9, gravity: 1.048 };
    for (const [name, value] of Object.entries({ ...parts, interval: 600, RSSI: -70 }))
      send(`ispindel/float/${name}`, `${value}`);
  };
  return { client, measure };
}
