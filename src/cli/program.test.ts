import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { commandNamesIn, TestShell } from "../../test/support/cli/shell.ts";

describe("plexo, called wrongly,", () => {
  test.each([
    [["ecoh"], /unknown command 'ecoh' \(Did you mean echo\?\); see plexo help$/],
    [["help", "ecoh"], /unknown command 'ecoh' \(Did you mean echo\?\); see plexo help$/],
    [["help", "x"], /unknown command 'x'; see plexo help$/],
    [["sub", "a.B.json"], /unknown command 'sub' \(Did you mean echo\?\); see plexo help$/],
    [["help", "pub"], /unknown command 'pub' \(Did you mean send\?\); see plexo help$/],
    [["-v"], /unknown option '-v' \(Did you mean -V\?\); see plexo help$/],
    [["--vesion"], /unknown option '--vesion' \(Did you mean --version\?\)/],
    [["echo"], /missing required argument 'topic'; see plexo help echo$/],
    [["echo", "a.B.json", "--coutn", "3"], /unknown option '--coutn' \(Did you mean --count\?\)/],
    [["echo", "a.B.json", "--count", "0"], /'-n, --count <number>' argument '0' is invalid/],
    [["echo", "a.B.json", "--count", "1e3"], /argument '1e3' is invalid/],
    [["echo", "a.B.json", "--for", "ten"], /'--for <duration>' argument 'ten' is invalid/],
    [["echo", "a.B.json", "--via", "multicast://a/b"], /a\/b is not a network with a prefix/],
    [["echo", "a..json", "--via", "pair://h:1"], /part "" of topic "a\.\.json" is empty/],
    [["echo", "a.>.json", "--via", "pair://h:1"], /part ">" of pattern "a\.>\.json" has ">" in it/],
    [
      ["echo", "a.B.json", "--via", "h:1"],
      /"h:1" is not the URL of a ganglion: it must begin with one of mesh:/,
    ],
    [["echo", "a.B.json", "--via", "pair://h:99999"], /its port is 99999; .* from 0 to 65535$/],
    [["echo", "a.B.json", "--via", "pair://h:0"], /invalid port 0 for a connection to h/],
    [["echo", "a.B.json", "--via", "pair://h:1?bnd"], /its parameter bnd is unknown/],
    [["send"], /missing required argument 'topic'; see plexo help send$/],
    [
      ["send", "a.B.json", "c.D.json"],
      /message 1: not JSON: .*; .* single quotes inside: "{'n':1}"/,
    ],
    [["send", "a.B.json", "1", " "], /message 2 is blank, and JSON needs a value, such as null$/],
    [["send", "a.B.bytes", "0g"], /message 1: not hex: "g" is not a hex digit/],
    [["send", "a.B.string_UTF-8", "-x"], /'-x'; a message that begins with - belongs after --;/],
    [["send", "a.B.json", "--wiat", "1"], /unknown option '--wiat' \(Did you mean --wait\?\); see/],
    [["completion", "tcsh"], /value 'tcsh' is invalid .* Allowed choices are bash, zsh, fish;/],
    [["send", "a.B.json", "--wait", "-1s"], /'--wait <duration>' argument '-1s' is invalid/],
    [
      ["send", "a.B.json", "--via", "multicast://?open&interface=no-such"],
      /no interface "no-such" with an IPv4 address; there are: lo/,
    ],
    [["send", "a.*.json", "--via", "pair://h:1"], /a\.\*\.json is a pattern/],
    [["send", "a. .json", "--via", "pair://h:1"], /part " " of topic "a\. \.json" has " " in it/],
    [["send", "a.B.pickle", "--via", "pair://h:1"], /codec pickle, which cannot be typed in/],
  ])("%j, ends with 2 and says so on one line", async (args, message) => {
    const { exitCode, stdout, stderr } = await new TestShell().run(...args);
    expect(stderr).toMatch(/^plexo: .*\n$/);
    expect(stderr.trimEnd()).toMatch(message);
    expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: "" });
  });

  test("without a command, prints the help as an error", async () => {
    const { exitCode, stdout, stderr } = await new TestShell().run();
    expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: "" });
    expect(stderr).toMatch(/^Usage: plexo /);
  });

  test("prints a stack trace if PLEXO_DEBUG is set", async () => {
    const shell = new TestShell();
    shell.env["PLEXO_DEBUG"] = "1";
    const { stderr } = await shell.run("send", "a.>", "--via", "pair://h:1");
    expect(stderr).toMatch(/^plexo: .*\nUsageError: .*\n {4}at /);
  });
});

describe("plexo, asked about itself,", () => {
  test("has the version of its package", async () => {
    const manifest: unknown = JSON.parse(readFileSync("package.json", "utf8"));
    const { exitCode, stdout } = await new TestShell().run("--version");
    expect(manifest).toMatchObject({ version: stdout.trim() });
    expect(exitCode).toBe(0);
  });

  test.each([
    [["help"], /^Usage: plexo \[options\]/],
    [["--help"], /Exit codes:/],
    [["help", "echo"], /^Usage: plexo echo \[options\] <topic\.\.\.>/],
    [["echo", "--help"], /\n {2}time {6}when it arrived/],
    [["help", "send"], /default:\s+10s/],
  ])("%j, prints it and ends with 0", async (args, text) => {
    const { exitCode, stdout, stderr } = await new TestShell().run(...args);
    expect(stdout).toMatch(text);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  });

  test("help puts every command into a group, and the everyday ones first", async () => {
    const { stdout } = await new TestShell().run("help");
    expect(stdout).toMatch(/^Library: .*^Server: .*^Integrations: /ms);
    expect(stdout).not.toContain("Commands:");
    expect(commandNamesIn(stdout).slice(0, 4)).toEqual(["ls", "echo", "send", "why"]);
  });

  test("help lists a URL of every scheme", async () => {
    const { stderr } = await new TestShell().run("echo", "a.B.json", "--via", "other://place");
    const schemes = stderr.match(/[a-z+]+:\/\/(?=,|$)/gm) ?? [];
    expect(schemes).toContain("nats://");
    const { stdout } = await new TestShell().run("help");
    for (const scheme of schemes) expect(stdout).toContain(`\n  ${scheme}`);
  });

  test("its help and that of each command fit a terminal of 80 columns", async () => {
    const { stdout: help } = await new TestShell().run("help");
    const names = commandNamesIn(help);
    expect(names).toEqual(expect.arrayContaining(["echo", "completion", "help"]));
    for (const name of names) {
      const { stdout } = await new TestShell().run("help", name);
      const lines = `${help}\n${stdout}`.split("\n");
      expect(lines.filter((line) => line.length > 80)).toEqual([]);
    }
  });
});
