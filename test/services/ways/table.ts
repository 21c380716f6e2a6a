/** A table of docs/guarantees.md, with a scene in each row and a way in each column. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

type Run<Stage> = (stage: Stage) => Promise<void>;

/** What happens in the ways that cannot keep a promise. */
interface Lack<Name, Stage> {
  readonly ways: readonly Name[];
  /** The text of their cells in the table. */
  readonly instead: string;
  readonly run: Run<Stage>;
}

export interface Scene<Name, Stage> {
  /** Its heading in docs/guarantees.md. */
  readonly promise: string;
  readonly run: Run<Stage>;
  readonly lacks?: readonly Lack<Name, Stage>[];
}

export function cellOf<Name, Stage>(
  { run, lacks = [] }: Scene<Name, Stage>,
  name: Name,
): { result: string; run: Run<Stage> } {
  const lack = lacks.find(({ ways }) => ways.includes(name));
  return { result: lack?.instead ?? "yes", run: lack?.run ?? run };
}

export function testTable<Name extends string, Stage>(
  scenes: readonly Scene<Name, Stage>[],
  names: readonly Name[],
): void {
  test("Guarantees shows these results", () => {
    const page = readFileSync("docs/guarantees.md", "utf8");
    const head = ["promise", ...names];
    const body = scenes.map((scene) => [
      scene.promise,
      ...names.map((name) => cellOf(scene, name).result),
    ]);
    const lines = [head, head.map(() => "---"), ...body].map((line) => `| ${line.join(" | ")} |`);
    const table = page.split("\n\n").find((part) => part.startsWith(`${lines[0]}\n`));
    expect(table).toBe(lines.join("\n"));
    for (const { promise } of scenes) expect(page).toContain(`\n### ${promise}\n`);
  });
}
