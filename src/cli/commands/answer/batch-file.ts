/**
 * Finds and quotes Windows batch files. The commands that npm installs there are .cmd files, which
 * Node neither finds in PATH nor starts, because only cmd can run them.
 */
import { statSync } from "node:fs";
import { extname, resolve } from "node:path";

type Environment = Readonly<Record<string, string | undefined>>;

/** In the order in which Windows tries them. */
const extensions = [".com", ".exe", ".bat", ".cmd"];

/**
 * The path of the batch file that Windows would run for `name`; undefined if `name` is not a batch
 * file.
 */
export function findBatchFile(name: string, env: Environment): string | undefined {
  const hasExtension = extensions.includes(extname(name).toLowerCase());
  const names = hasExtension ? [name] : extensions.map((extension) => name + extension);
  const folders = /[/:\\]/.test(name) ? [] : (env["PATH"] ?? "").replaceAll('"', "").split(";");
  const found = [".", ...folders]
    .flatMap((folder) => names.map((each) => resolve(folder, each)))
    .find(isFile);
  return found !== undefined && /\.(?:bat|cmd)$/i.test(found) ? found : undefined;
}

/**
 * The cmd command line that runs a batch file, with each argument passed literally.
 * @throws {RangeError} if an argument has a line break, at which cmd would end the command.
 */
export function batchLineOf(path: string, args: readonly string[]): string {
  if (args.some((arg) => /[\n\r]/.test(arg))) {
    throw new RangeError(`${path} is a batch file, whose arguments cannot contain line breaks`);
  }
  return [`"${path}"`, ...args.map(quoted)].join(" ");
}

/**
 * cmd does not understand `\"`, so a quote is doubled, which keeps all text inside the quotes.
 * Backslashes before a quote are doubled too, because the receiving program halves them.
 */
function quoted(arg: string): string {
  if (/^[\w./:\\-]+$/.test(arg)) return arg;
  return `"${arg.replaceAll(/\\+(?="|$)/g, "$&$&").replaceAll('"', '""')}"`;
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    // PATH may name folders that are gone or not readable.
    return false;
  }
}
