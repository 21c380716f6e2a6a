import { expect, test } from "vitest";
import { exposureWarning } from "./exposure.ts";

const keyed = "multicast://?key=a.key";

test.each([
  ["mqtt://b?discover", keyed, /anyone who can reach mqtt:\/\/b can .* without its key/],
  ["pair://a?curve=a.keys", "multicast://", /reach multicast:\/\/ can .* of pair:\/\/a,/],
  [keyed, "wss://*:1?bind&cert=c&key=k", /anyone who can reach wss:/],
  [keyed, "mqtt://b?user=u&passwordFile=p", /mqtt:\/\/b is not encrypted/],
  ["nats://n?credentials=c", "mqtts://b", /reach mqtts:\/\/b .* without its login/],
])("warns of %s and %s", (one, other, text) => {
  expect(exposureWarning([one, other])).toMatch(text);
});

test.each([
  ["mqtt://b", "multicast://"],
  [keyed, "pair://a?curve=a.keys"],
  [keyed, "mqtts://b?user=u&passwordFile=p"],
  [keyed, "mqtts://b?cert=c&key=k"],
  [keyed, "nats://n?tls&nkey=k"],
  [keyed, "pair+ipc:///a.sock"],
])("accepts %s and %s", (...urls) => {
  expect(exposureWarning(urls)).toBeUndefined();
});

test.each(["mesh://a", "multicast://"])("PLEXO_KEY protects %s", (url) => {
  const env = { PLEXO_KEY: "a.key" };
  expect(exposureWarning([url, "mqtt://b"], env)).toMatch(/reach mqtt:.* without its key/);
  expect(exposureWarning([url, "mqtt://b"], { PLEXO_KEY: "" })).toBeUndefined();
  expect(exposureWarning([url, "pair://a?curve=a.keys"], env)).toBeUndefined();
  expect(exposureWarning([url, "mesh://b?key=b.key"])).toMatch(/all topics of mesh:\/\/b,/);
});
