import { expect, test } from "vitest";
import { networkNeuron } from "../../plexus/network/description.ts";
import { FollowerList } from "./follower-list.ts";

const topic = "dev.brewery.SetPoint.json";

/** 500 clients that each follow the setting of their own key. */
function startList() {
  // "as": the stand-ins have only what a description needs, and the table never opens.
  const table = { open: () => new Promise(() => {}), link: { parentId: "server" } };
  const list = new FollowerList(table as never, {} as never);
  const [type, refused] = [{ topic, isDurable: true }, { reasons: new Map<string, string>() }];
  const visited = new Set<string>();
  for (let index = 0; index < 500; index++) {
    const name = `${index}`;
    const following = { name, type, mayWrite: false, refused };
    const get = (): Set<string> => {
      visited.add(name);
      return new Set([name]);
    };
    list.add(Object.defineProperty(following, "keys", { get }) as never);
  }
  return { list, refused, visited };
}

test("without a refusal, only the listed followers are visited", () => {
  const { list, visited } = startList();
  list.update();
  expect(visited.size).toBe(64);
});

test("a follower that refuses a value is listed, however many precede it", () => {
  const { list, refused } = startList();
  refused.reasons.set("499", "batch is missing");
  list.update();
  const payload = list.cache.byKey.get(topic)?.payload ?? new Uint8Array(0);
  expect(networkNeuron.codec.decode(payload)).toHaveProperty("followers.0.clients.0.name", "499");
});
