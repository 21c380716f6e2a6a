/** Suggests plexo's name for a command or option that users know from other tools. */
import type { CommanderError } from "commander";

const aliases: ReadonlyMap<string, string> = new Map([
  ...["sub", "subscribe", "listen", "tail"].map((name) => [name, "echo"] as const),
  ...["pub", "publish", "produce"].map((name) => [name, "send"] as const),
  ["-v", "-V"],
]);

/** The hint to append to the message of a command-line error; often empty. */
export function aliasHint({ code, message }: CommanderError, helpCommand: string): string {
  const isUnknownOption = code === "commander.unknownOption";
  if (isUnknownOption && helpCommand === "plexo help send" && !message.includes("Did you mean")) {
    return "; a message that begins with - belongs after --";
  }
  const isUnknown = isUnknownOption || code === "commander.unknownCommand";
  if (!isUnknown || helpCommand !== "plexo help") return "";
  const name = aliases.get(/'(.+?)'/.exec(message)?.[1] ?? "");
  return name === undefined ? "" : ` (Did you mean ${name}?)`;
}
