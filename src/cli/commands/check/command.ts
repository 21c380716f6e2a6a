/** The command line of `plexo check`. */
import { type Command, Option } from "commander";
import { viaOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";
import { PathArgument } from "../completion/command-words.ts";
import { needOption } from "../schema.ts";
import type { CheckFlags } from "./check.ts";

export function addCheck(program: Command, shell: Shell, finish: (code: number) => void): void {
  const via = viaOption();
  via.description = "also compare with the programs at this URL; repeatable";
  program
    .command("check")
    .summary("find breaking changes of types")
    .description("Compare exported types with all their versions in a lock file.")
    .addArgument(new PathArgument("<module...>", "exports neurons and questions; it is executed"))
    .addOption(new Option("--update", "record the current versions").conflicts(["via", "frozen"]))
    .option(
      "--accept <topic...>",
      "with --update: allow these topics to break, or to have no schema",
    )
    .option("--frozen", "also fail if a version is not recorded, or has no schema")
    .option("--lock <file>", "the lock file", "plexo.lock.json")
    .addOption(needOption())
    .addOption(via)
    .addHelpText("after", help)
    .action(async (modules: readonly string[], flags: CheckFlags) => {
      const { check } = await import("./check.ts");
      finish(await check(modules, flags, shell));
    });
}

const help = `
Commit the lock file. check exits with 1 if a change breaks a recorded version,
and prints the order of deployment. --need backward allows changes for which you
update subscribers first, and --need forward those for publishers first. With
--update, the lock file records that choice for the topics that it affects.
--accept retires the versions that a change breaks: they stay in the file, but
are not compared again. For Python types, name the JSON file that plexo_connect
exports instead of a module.

Examples:
  npx plexo check ./dist/types.js --update
  npx plexo check ./dist/types.js
  npx plexo check ./dist/types.js --update --accept dev.brewery.Door.json
  npx plexo check ./dist/types.js --via mesh://`;
