/**
 * Prints, as JSON, one config of each shape that Zigbee2MQTT's own code announces for its models,
 * with messages of that model. Arguments: the folder of its installation, and an empty folder.
 */
// Zigbee2MQTT is no dependency, so its types are unknown.
/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call, typescript/no-unsafe-member-access, typescript/no-unsafe-return */
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import process from "node:process";

const [installation, data] = process.argv.slice(2);
const settings = {
  homeassistant: { enabled: true, legacy_action_sensor: true },
  availability: { enabled: true },
  advanced: { last_seen: "ISO_8601", log_output: [] },
};
writeFileSync(`${data}/configuration.yaml`, JSON.stringify(settings));
process.env.ZIGBEE2MQTT_DATA = data;
const load = createRequire(`${installation}/`);
load("zigbee2mqtt/dist/util/logger").default.init();
const { HomeAssistant } = load("zigbee2mqtt/dist/extension/homeassistant");
const { default: Device } = load("zigbee2mqtt/dist/model/device");
const { prepareDefinition } = load("zigbee-herdsman-converters");
const { default: models } = load("zigbee-herdsman-converters/devices/index");

/** The options that differ between entities without changing how they are read. */
const incidental =
  /^(device|origin|name|icon|unique_id|object_id|default_entity_id|entity_category|enabled_by_default)$/;
const published = [];
const extension = new HomeAssistant({}, { publish: (...args) => published.push(args) });
extension.discoveryOrigin = { name: "Zigbee2MQTT" };

/** A feature and those within it. */
const flat = (feature) => [feature, ...(feature.features ?? []).flatMap(flat)];

/** Leaves out the names of fields and devices, and the sizes of ranges and lists. */
function shapeOf(platform, config, features) {
  const names = new Set(features.map(({ property }) => property));
  const text = JSON.stringify(config, (key, value) => {
    if (incidental.test(key)) return undefined;
    if (/^(options|event_types|effect_list|preset_modes)$/.test(key)) {
      return [...new Set(value.map((each) => typeof each))];
    }
    if (typeof value === "number") return Number.isInteger(value) ? Math.sign(value) : 0.5;
    if (key === "unit_of_measurement") return config.device_class ? value : "";
    if (key.endsWith("topic")) return value.split("/").length;
    if (!key.endsWith("template")) return value;
    return value.replace(/\w+/g, (word) => (names.has(word) ? "field" : word));
  });
  return platform + text;
}

/** A value that the feature can have. Other rounds give others. */
function sampleOf(feature, round) {
  const { type, value_min: min = 0, value_max: max = 100 } = feature;
  const pick = (values) => values[round % values.length];
  if (type === "binary") return pick([feature.value_on, feature.value_off]);
  if (type === "enum") return pick(feature.values);
  if (type === "numeric")
    return pick([max, min, Math.round((min + max) * 37) / 100, Math.ceil((min + max) / 2)]);
  if (type === "composite") return messageOf(feature.features, (each) => sampleOf(each, round));
  return type === "list"
    ? [sampleOf(feature.item_type, round)]
    : pick(["06:00/21.5", "", "it's é"]);
}

function messageOf(features, sample) {
  const fields = features.flatMap((each) => (each.property ? [each] : (each.features ?? [])));
  return Object.fromEntries(fields.map((each) => [each.property ?? each.name, sample(each)]));
}

function adjusted(device, message) {
  extension.adjustMessageBeforePublish(device, message);
  return message;
}

function messagesOf(device, features, config) {
  const full = (round) =>
    adjusted(device, {
      ...messageOf(features, (each) => sampleOf(each, round)),
      color_mode: config.supported_color_modes?.[0],
      last_seen: `2026-03-0${round + 1}T10:20:30.456Z`,
      update: { state: "idle", installed_version: 9, latest_version: 9 + (round % 3) },
    });
  // Zigbee2MQTT sends null for what a device has not reported yet.
  const empty = messageOf(features, () => null);
  return [full(0), full(1), full(2), { other: 1 }, full(3), empty, full(4), full(5)];
}

const shapes = new Map();
for (const [index, model] of models.entries()) {
  const ieeeAddr = `0x${index.toString(16).padStart(16, "0")}`;
  const radio = { ieeeAddr, isDummyDevice: true, interviewState: "SUCCESSFUL", endpoints: [] };
  const device = new Device({ ...radio, getEndpoint: () => undefined });
  device.definition = prepareDefinition(model);
  await extension.discover(device);
  const features = device.exposes();
  for (const [topic, payload] of published.splice(0)) {
    const [platform, config] = [topic.split("/")[0], JSON.parse(payload)];
    const shape = shapeOf(platform, config, features.flatMap(flat)).replaceAll(ieeeAddr, "");
    if (!shapes.has(shape)) {
      // Each shape becomes a device of its own.
      const id = `z${shapes.size}`;
      const messages = messagesOf(device, features, config).map((each) => [
        `zigbee2mqtt/${id}`,
        JSON.stringify(each),
      ]);
      const own = JSON.parse(payload.replaceAll(ieeeAddr, id));
      shapes.set(shape, { id, platform, config: own, messages, count: 0 });
    }
    shapes.get(shape).count += 1;
  }
}
console.log(JSON.stringify([...shapes.values()]));
