/** The command line of `plexo serve`. */
import type { Command } from "commander";
import { UsageError } from "plexo";
import { checkPattern } from "../../../core/topic.ts";
import { openable } from "../../../plexus/openable.ts";
import { checkDistinct, withLoginHidden } from "../../connect/via.ts";
import { parsePositiveDuration } from "../../duration.ts";
import {
  append,
  parseCount,
  parseHost,
  parsePort,
  quietOption,
  sizeParser,
} from "../../options.ts";
import type { Shell } from "../../shell.ts";
import { topicsOfOpenUrls } from "../bridge/exposure.ts";
import { portDefault } from "../console/flags.ts";
import { type ServeFlags, storeDefault } from "./flags.ts";

const help = `
One port has the console at /, the routes of the HTTP gateway, /health, and
WebSocket clients. All but the page's files need a token, as
"Authorization: Bearer TOKEN". A missing token file is created.

Beside a URL with a key or a login, an open URL carries only the topics of
--topic, and plexo.devices.> if it reads devices. --topic ">" names all topics.
--topic limits the other URLs too, to those topics and plexo.devices.>, unless
one has a key and another is open.

serve waits for brokers, and a full disk stops only the log.

"plexo help" lists the URLs.

Examples:
  npx plexo serve mesh://
  npx plexo serve mesh:// --log log.mcap --max-size 20GB --token-file token
  npx plexo serve "mqtt://127.0.0.1?devices" mesh:// --token-file token`;

/** @param finish Called with the exit code when the command has ended. */
export function addServe(program: Command, shell: Shell, finish: (exitCode: number) => void): void {
  program
    .command("serve")
    .summary("run a bridge, log, console and HTTP")
    .description("Bridge the URLs, record them, and serve the console, HTTP and WebSocket clients.")
    .argument("<url...>", "the transports")
    .option("--log <file>", "record into the parts of this file")
    .option("--max-size <size>", "the limit for all parts together", sizeParser(100))
    .option("--flush-every <duration>", "write this often (default: 0.5s)", parsePositiveDuration)
    .option(
      "--history-mb <number>",
      "MiB for the console's stored history; the process needs more",
      parseCount,
      128,
    )
    .option("--store <directory>", `for durable values (default: ${storeDefault})`)
    .option("--message-max <size>", "for clients and posts (default: 1MiB)", sizeParser(1))
    .option("--host <address>", "the address to listen on", parseHost, "127.0.0.1")
    .option("--port <number>", "the port to listen on", parsePort, portDefault)
    .option("--token-file <file>", "the token that allows everything (default: a new one)")
    .option("--read-token-file <file>", "a token that cannot publish or ask")
    .option("--publish-token-file <file>", 'lines "TOPIC TOKEN", for devices that post')
    .option("--publish-by-get <topic>", "such a device may use GET; repeatable", append)
    .option(
      "--stale-after <duration>",
      "the age limit of posted readings (2h)",
      parsePositiveDuration,
    )
    .option("--cert <file>", "the certificate for TLS")
    .option("--key <file>", "its private key")
    .option("--origin <origin>", "a site whose pages may connect; repeatable", append)
    .option("--topic <pattern>", "forward these topics; repeatable", append)
    .option("--ignore <pattern>", "do not carry these topics; repeatable", append)
    .option("--answer <topic>", "serve plain clients' requests of this type; repeatable", append)
    .option("--types <module>", "the types for the HTTP gateway; repeatable", append)
    .option("--routes <file>", "a module whose default export is an array of MQTT routes")
    .option("--name <name>", "the name that other programs see", "plexo serve")
    .option("--print-unit", "print a systemd unit for the other arguments, and exit")
    .addOption(quietOption())
    .addHelpText("after", help)
    .action(async (urls: readonly string[], flags: ServeFlags) => {
      check(urls, flags);
      // Fails before a file is created or a unit is printed.
      topicsOfOpenUrls(urls, flags, shell.env);
      // Loaded lazily, so that other commands start faster.
      if (flags.printUnit) return await (await import("./unit.ts")).printUnit(program.args, shell);
      finish(await (await import("./serve.ts")).serve(urls, flags, shell));
    });
}

/** @throws {UsageError} */
function check(urls: readonly string[], flags: ServeFlags): void {
  checkDistinct(urls);
  for (const pattern of [flags.topic, flags.ignore, flags.answer].flatMap((each) => each ?? []))
    checkPattern(pattern);
  const { log, maxSize, flushEvery = 500, cert, key, tokenFile, printUnit } = flags;
  const problems = [
    urls.some((url) => /^\s*https?:/i.test(url)) &&
      "serve has an HTTP gateway of its own; leave out the http URL, and use --host and --port",
    log !== undefined && maxSize === undefined && "--log needs a limit, such as --max-size 20GB",
    !log && (maxSize ?? flags.flushEvery) && "--max-size and --flush-every need --log FILE",
    (flushEvery < 100 || flushEvery > 3_600_000) && "--flush-every takes a time from 0.1s to 1h",
    (cert ?? key) !== undefined && !(cert && key) && "TLS needs files for both --cert and --key",
    flags.publishByGet && !flags.publishTokenFile && "--publish-by-get needs --publish-token-file",
    printUnit && !tokenFile && "a service needs --token-file, or each restart changes its token",
  ];
  const problem = problems.find((each) => typeof each === "string");
  if (problem !== undefined) throw new UsageError(problem);
  if (printUnit) for (const url of urls) checkUnitUrl(url);
}

/** A unit is printed without opening its URLs. @throws {UsageError} */
function checkUnitUrl(url: string): void {
  const shown = withLoginHidden(url);
  if (!isOpenable(url)) throw new UsageError(`${shown} has an unknown scheme`);
  if (!/:\/\/[^/?]*@/.test(url)) return;
  throw new UsageError(
    `${shown} contains a login, and every user can read a unit file; for a broker, use ?user=NAME&passwordFile=FILE`,
  );
}

function isOpenable(url: string): boolean {
  const scheme = url.trim().toLowerCase().split(":")[0];
  return openable.some(({ schemes }) => schemes.some((each) => each === scheme));
}
