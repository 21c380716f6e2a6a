/** `plexo types`: writes TypeScript, OpenAPI or JSON Schema for the types on the network, or in modules. */
import type { NetworkType } from "plexo/network";
import { generateTypes } from "plexo/schemas";
import { networkTypesOf } from "../../server/catalog/declared-types.ts";
import { inAscii } from "../../util/text/one-line.ts";
import { reportNothingFound, type ViewOptions, withNetworkView } from "../connect/network-view.ts";
import { typesIn } from "../input/types-module.ts";
import { LineOutput } from "../output/line-output.ts";
import { exitCodes, report, type Shell } from "../shell.ts";

export interface TypesOptions extends ViewOptions {
  readonly format: "typescript" | "openapi" | "json-schema";
  /** The modules to read instead of the network. */
  readonly types?: readonly string[] | undefined;
}

/**
 * Prints the file.
 * @param pattern Only topics that match.
 * @returns The exit code: a failure if no type matches, so that an empty file is not taken for
 *   success.
 * @throws as `withNetworkView`. @throws {TransportError} also if the output cannot be written.
 */
export async function types(pattern: string, options: TypesOptions, shell: Shell): Promise<number> {
  if (options.types !== undefined) {
    const found = networkTypesOf(await typesIn(options.types), pattern);
    if (found.length > 0) return await print(found, options, shell);
    report(shell, `no types of ${pattern} are exported by ${options.types.join(" or ")}`);
    return exitCodes.failed;
  }
  return await withNetworkView(options, shell, async (network, places) => {
    const found = network.matching(pattern);
    if (found.length === 0) {
      reportNothingFound(`no types of ${pattern} are used`, places, shell);
      return exitCodes.failed;
    }
    return await print(found, options, shell);
  });
}

async function print(
  found: readonly NetworkType[],
  options: TypesOptions,
  shell: Shell,
): Promise<number> {
  const output = new LineOutput(shell.stdout);
  // Windows PowerShell decodes redirected output by a legacy code page. The escapes are also valid
  // in the generated identifiers, which have no characters beyond U+FFFF.
  const write = (text: string): void => void output.write(inAscii(text));
  const onUnreadable = (topic: string, reason: string): void =>
    report(shell, `${topic} is not typed, because its schema cannot be read: ${reason}`);
  const onConflict = (topic: string, reason: string): void =>
    report(shell, `${topic} has several versions, and none reads all the others: ${reason}`);
  if (options.format === "openapi") {
    const { generateOpenApi } = await import("../../server/http/openapi.ts");
    write(JSON.stringify(await generateOpenApi(found), undefined, 2));
  } else if (options.format === "json-schema") {
    const { generateJsonSchema } = await import("../../server/http/generate-json-schema.ts");
    write(await generateJsonSchema(found, { onUnreadable, onConflict }));
  } else write((await generateTypes(found, { onUnreadable, onConflict })).trimEnd());
  await output.finish();
  return exitCodes.done;
}
