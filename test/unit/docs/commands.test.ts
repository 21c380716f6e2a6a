/** The commands in the docs and in the help work in cmd, PowerShell and POSIX shells. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { commandNamesIn, TestShell } from "../../support/cli/shell.ts";

/** What may not stand outside double quotes. */
const bareRules: readonly (readonly [RegExp, string])[] = [
  [/'/, "cmd keeps single quotes; use double quotes"],
  [/\s#/, "cmd and an interactive zsh pass a comment as arguments; give it its own line"],
  [/&|\|\||;/, "shells differ in &, &&, || and ;; quote it, or use two lines"],
  [/[\\|]$/, "shells continue a line in different ways"],
  [
    /[?*(){}[\]^,]| ~|\S>|</,
    "a shell interprets this character; put the argument in double quotes",
  ],
  [/^(?:\w+=|(?:export|sudo|chmod|sed|seq|tail) )/, "this needs a POSIX system"],
  [/^np[mx] .* -- (?:.* )?-/, 'PowerShell may remove -- before npm gets it; write "--"'],
];

function problemsOf(command: string): string[] {
  const bare = command.replaceAll(/"[^"]*"|<\w+>/g, "QUOTED");
  const problems = bareRules.filter(([rule]) => rule.test(bare)).map(([, problem]) => problem);
  if (/[$`!]|%\w+%|\\"/.test(command)) problems.push("a shell interprets this even in quotes");
  return problems.map((problem) => `${command}: ${problem}`);
}

/** Blocks marked `bash` are for POSIX shells only. */
function commandsOfPage(page: string): string[] {
  const text = readFileSync(page, "utf8");
  const blocks = /^```(\w*)\n(.*?)^```/gms;
  const inBlocks = [...text.matchAll(blocks)].flatMap(([, language, body = ""]) => {
    const lines = body.split("\n");
    if (language === "sh") return lines.filter((line) => /^[^#]/.test(line));
    return lines.filter((line) => line.startsWith("$ ")).map((line) => line.slice(2));
  });
  const inProse = [...text.replaceAll(blocks, "").matchAll(/`([^`]+)`/g)]
    .map(([, code = ""]) => code.replaceAll("\n", " "))
    .filter((code) => /^(?:npx|npm|node|plexo|--via) /.test(code));
  return [...inBlocks, ...inProse];
}

const pages = [
  "README.md",
  "CONTRIBUTING.md",
  ...["docs", "demo", "examples", "test"].flatMap((folder) =>
    readdirSync(folder, { encoding: "utf8", recursive: true }).map((path) => join(folder, path)),
  ),
].filter((path) => path.endsWith(".md"));

test.each([
  "npx plexo echo 'dev.>'",
  "npx plexo echo dev.>",
  "npx plexo ls --via multicast://?interface=lo",
  "npx plexo ls --via nats://a,b",
  'npx plexo send a.B.json "{\\"n\\":1}"',
  'npx plexo send a.B.json "$HOME"',
  "npx plexo ls # once",
  "npx plexo ls \\",
  "PLEXO_DEBUG=1 npx plexo ls",
  "npm ci && npm test",
  "npm run demo -- --forever",
])("the rules refuse %s", (command) => {
  expect(problemsOf(command)).not.toEqual([]);
});

test("the commands in the docs work in every shell", () => {
  const commands = pages.flatMap((page) => commandsOfPage(page).map((text) => [page, text]));
  expect(commands.length).toBeGreaterThan(100);
  const problems = commands.flatMap(([page, text]) =>
    problemsOf(text).map((problem) => `${page}: ${problem}`),
  );
  expect(problems).toEqual([]);
});

test("the examples in the help work in every shell", async () => {
  const helpOf = async (...names: string[]) => (await new TestShell().run("help", ...names)).stdout;
  const help = await helpOf();
  const names = commandNamesIn(help);
  const texts = [help, ...(await Promise.all(names.map((name) => helpOf(name))))];
  const examples = texts
    .flatMap((text) => /^Examples?:\n((?: {2}.*\n)+)/m.exec(text)?.[1]?.trim().split("\n") ?? [])
    .map((line) => line.trim());
  expect(examples.length).toBeGreaterThan(25);
  expect(examples.flatMap(problemsOf)).toEqual([]);
});

test("the scripts of package.json work in cmd, where npm runs them on Windows", () => {
  const { scripts } = JSON.parse(readFileSync("package.json", "utf8"));
  const posixOnly = /['$`;]|(?:^|&& )(?:\w+=|\.\/|(?:rm|cp|mv|mkdir|cat|sh|bash) )/;
  expect(Object.values(scripts).filter((script) => posixOnly.test(script))).toEqual([]);
});
