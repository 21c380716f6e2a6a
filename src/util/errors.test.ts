import { rolldown } from "rolldown";
import { expect, test } from "vitest";

test("errors keep the name of their class in a minified program", async () => {
  const build = await rolldown({ input: "src/util/errors.ts" });
  const { output } = await build.generate({ minify: true });
  await build.close();
  const program = `data:text/javascript,${encodeURIComponent(output[0].code)}`;
  const { PlexoError, ...classes } = (await import(program)) as typeof import("./errors.ts");
  const errors = Object.entries(classes).map(([name, Class]) => [name, new Class("")] as const);
  expect(errors.length).toBe(10);
  for (const [name, error] of errors) {
    expect(error).toBeInstanceOf(PlexoError);
    expect(error.name).toBe(name);
  }
});
