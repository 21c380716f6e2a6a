/** What `plexo/client` itself does for the option `sleeps`. */
import { connect } from "plexo/client";
import { expect, test } from "vitest";
import { serve, Temperature, visit } from "./site.ts";

const sleeper = { name: "probe", sleeps: true };

test("a client that sleeps needs a name, and a limit for each kept type", async () => {
  expect(() => connect("ws://127.0.0.1:1", { sleeps: true })).toThrow("needs a name");
  const { client, incidents } = await visit(await serve(), sleeper);
  expect(incidents).toEqual([]);
  const reading = { tank: "A", celsius: 9 };
  await expect(client.transmit(Temperature, reading)).rejects.toThrow("needs staleAfterMs");
});
