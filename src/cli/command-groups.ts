/** Groups the commands in `plexo help` by the parts of plexo. */
import type { Command } from "commander";

const groups: Readonly<Record<string, readonly string[]>> = {
  "Library: everyday commands": ["ls", "echo", "send", "why"],
  "Library: requests, diagnosis, schemas and keys": [
    "ask",
    "answer",
    "nodes",
    "hz",
    "doctor",
    "types",
    "schema",
    "check",
    "keygen",
  ],
  "Server: clients, HTTP, the console and recordings": [
    "serve",
    "console",
    "record",
    "play",
    "info",
    "export",
    "repair",
  ],
  "Integrations: NATS, MQTT, devices and ZeroMQ": ["bridge"],
  "Help:": ["help", "completion"],
};

/** Call it after all commands have been added. */
export function groupCommands(program: Command): void {
  for (const command of program.commands) {
    const group = Object.entries(groups).find(([, names]) => names.includes(command.name()));
    if (group !== undefined) command.helpGroup(group[0]);
  }
  const order = Object.values(groups).flat();
  // "as": commander lists groups and commands in the order of this array.
  (program.commands as Command[]).sort(
    (one, other) => order.indexOf(one.name()) - order.indexOf(other.name()),
  );
}
