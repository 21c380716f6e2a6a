/** `plexo serve --print-unit`: a systemd unit that runs the same command, as the same user, in the same folder. */
import { realpathSync } from "node:fs";
import { userInfo } from "node:os";
import { resolve } from "node:path";
import process from "node:process";
import { UsageError } from "plexo";
import { readEnvironmentKey } from "../../../io/key-file.ts";
import { allWritten } from "../../output/line-output.ts";
import type { Shell } from "../../shell.ts";

/** @param args They begin with the command's name. @throws {UsageError} */
export async function printUnit(args: readonly string[], shell: Shell): Promise<void> {
  const folder = process.cwd();
  // This setting takes no quotes or escapes.
  if (/\p{Cc}|[\\ ]$/u.test(folder))
    throw new UsageError("systemd cannot name the working directory; run this in another one");
  const keyFile = shell.env["PLEXO_KEY"];
  // Otherwise a key in place of its path would be printed.
  await readEnvironmentKey();
  const command = [process.execPath, realpathSync(process.argv[1] ?? ""), ...args];
  const words = command.filter((each) => each !== "--print-unit").map(quoted);
  const lines = [
    "[Unit]",
    "Description=plexo serve",
    "Wants=network-online.target",
    "After=network-online.target",
    "# Stops before a broker on this machine, so that relays get their fallbacks.",
    "After=mosquitto.service nats-server.service",
    "StartLimitIntervalSec=0",
    "",
    "[Service]",
    `ExecStart=${words.join(" ").replaceAll("$", "$$$$")}`,
    `WorkingDirectory=${folder.replaceAll("%", "%%")}`,
    `User=${userInfo().username.replaceAll("%", "%%")}`,
    ...(keyFile ? [`Environment=${quoted(`PLEXO_KEY=${resolve(keyFile)}`)}`] : []),
    "NoNewPrivileges=yes",
    "Restart=always",
    "RestartPreventExitStatus=2",
    "RestartSec=2",
    "TimeoutStopSec=30",
    "",
    "[Install]",
    "WantedBy=multi-user.target",
  ];
  shell.stdout.write(`${lines.join("\n")}\n`);
  await allWritten(shell.stdout);
}

/** systemd reads the escapes of JSON, and takes a lone `;` for the end of a command. */
function quoted(word: string): string {
  return /^[\w./:=@+,-]+$/.test(word) ? word : JSON.stringify(word).replaceAll("%", "%%");
}
