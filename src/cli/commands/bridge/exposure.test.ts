import { expect, test } from "vitest";
import { topicsOfOpenUrls } from "./exposure.ts";

const keyed = "multicast://?key=a.key";
const login = "user=u&passwordFile=p";
const limitsOf = (urls, flags = {}, env = {}) =>
  Object.fromEntries(topicsOfOpenUrls(urls, flags, env));

test.each([
  [keyed, "mqtt://b", "multicast:// has a key, but mqtt://b is open"],
  [keyed, "mqtt://b?devices=false", "mqtt://b is open"],
  [keyed, "mqtts://b?user=u", "mqtts://b is open"],
  [keyed, "mesh://?open", "mesh:// is open"],
  [keyed, "wss://*:1?bind&cert=c&key=k", "wss://*:1 is open"],
  [keyed, `mqtt://b?${login}`, "mqtt://b is not encrypted"],
  [keyed, "nats://n?tls=false&nkey=k", "nats://n is not encrypted"],
  ["mesh://?open&key=a.key", "nats://n", "mesh:// has a key, but nats://n is open"],
  ["pair://a?curve=a.keys", "multicast://?open=true", "pair://a has a key, but multicast://"],
  ["mqtts://b?cert=c&key=k", "pubsub://*:1", "mqtts://b has a key, but pubsub://*:1 is open"],
  ["nats://n?credentials=c", "mqtts://b", "nats://n has a login, but mqtts://b is open"],
  [`mqtts://b?${login}`, "mesh://?open", "mqtts://b has a login, but mesh:// is open"],
  ["wss://w?tokenFile=t", "mqtt://b", "wss://w has a login, but mqtt://b is open"],
])("beside %s, %s carries only the named topics", (guarded, open, reason) => {
  for (const urls of [
    [guarded, open],
    [open, "mesh://local", guarded],
  ]) {
    expect(() => limitsOf(urls)).toThrow(reason);
    expect(limitsOf(urls, { topic: ["a.>"] })).toEqual({ [open]: ["a.>"] });
  }
});

test.each([
  ["mqtt://b", "multicast://?open"],
  [keyed, "mesh://"],
  [keyed, "mesh://?open=false"],
  [`mqtt://b?${login}`, "mesh://"],
  [keyed, "pair://a?curve=a.keys"],
  [keyed, `mqtts://b?${login}`],
  [keyed, "mqtts://b?cert=c&key=k"],
  [keyed, "nats://n?tls&nkey=k"],
  [keyed, "pair+ipc:///a.sock"],
])("%s and %s need no limit", (...urls) => {
  expect(limitsOf(urls)).toEqual({});
});

test.each(["mesh://a", "multicast://?open"])("PLEXO_KEY protects %s", (url) => {
  const env = { PLEXO_KEY: "a.key" };
  expect(() => limitsOf([url, "mqtt://b"], {}, env)).toThrow("has a key, but mqtt://b is open");
  expect(limitsOf([url, "mqtt://b"], {}, { PLEXO_KEY: "" })).toEqual({});
  expect(limitsOf([url, "pair://a?curve=a.keys"], {}, env)).toEqual({});
});

test.each([
  ["mqtt://b?devices", {}],
  ["mqtt://b?discover=home", {}],
  ["mqtt://b", { routes: "routes.mjs" }],
])("only the open URL that reads devices carries their topics: %s with %j", (url, flags) => {
  expect(limitsOf([keyed, url], flags)).toEqual({ [url]: ["plexo.devices.>"] });
  expect(limitsOf([keyed, url, "mqtt://c"], { ...flags, topic: ["a.>"] })).toEqual({
    [url]: ["plexo.devices.>", "a.>"],
    "mqtt://c": ["a.>"],
  });
});

test("a forgotten key gives a broker for devices no further topics", () => {
  for (const broker of ["mqtt://b?devices", `mqtt://b?devices&${login}`]) {
    const limits = { [broker]: ["plexo.devices.>"] };
    expect(limitsOf([broker, keyed])).toEqual(limits);
    expect(limitsOf([broker, "mesh://"])).toEqual(limits);
    expect(limitsOf([broker, "mesh://?interface=127.0.0.1"])).toEqual({});
  }
});
