/** The command line of `plexo bridge`. */
import type { Command } from "commander";
import { bridgeHelp } from "../../help.ts";
import { append, quietOption } from "../../options.ts";
import type { Shell } from "../../shell.ts";

interface BridgeFlags {
  readonly topic?: readonly string[];
  readonly ignore?: readonly string[];
  readonly answer?: readonly string[];
  readonly types?: readonly string[];
  readonly routes?: string;
  readonly name: string;
  readonly quiet?: boolean;
}

/** @param finish Called with the exit code when the command has ended. */
export function addBridge(
  program: Command,
  shell: Shell,
  finish: (exitCode: number) => void,
): void {
  program
    .command("bridge")
    .summary("forward messages between transports")
    .description(
      "Join two or more transports, and forward messages, state and requests between them.",
    )
    .argument("<url...>", "the transports; with MQTT devices, one is enough")
    .option("--topic <pattern>", "forward only these topics; repeatable", append)
    .option("--ignore <pattern>", "do not forward these topics; repeatable", append)
    .option("--answer <topic>", "serve plain clients' requests of this type; repeatable", append)
    .option("--types <module>", "the types for the HTTP gateway; repeatable", append)
    .option("--routes <file>", "a module whose default export is an array of MQTT routes")
    .option("--name <name>", "the name that other programs see", "plexo bridge")
    .addOption(quietOption())
    .addHelpText("after", bridgeHelp)
    .action(async (urls: readonly string[], flags: BridgeFlags) => {
      const { topic: topics, ignore: ignored = [], routes, name, quiet = false } = flags;
      // Loaded lazily, so that other commands start faster.
      const { bridge } = await import("./bridge.ts");
      finish(
        await bridge(
          urls,
          {
            topics,
            ignored,
            answered: flags.answer ?? [],
            routesFile: routes,
            typeModules: flags.types,
            name,
            quiet,
          },
          shell,
        ),
      );
    });
}
