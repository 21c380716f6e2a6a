import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openGanglion } from "plexo";
import { MulticastGanglion } from "plexo/multicast";
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
} from "vitest";
import { BuiltCommand } from "../../support/cli/command.ts";
import { type Outcome, TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { allNeed } from "../../support/platform.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "plexo-keygen-"));
});

afterEach(() => rmSync(folder, { recursive: true }));

/** @returns The path and the public key. */
async function generated(name: string): Promise<{ readonly file: string; readonly key: string }> {
  const file = join(folder, name);
  const { exitCode, stdout, stderr } = await new TestShell().run("keygen", file);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  return { file, key: stdout.trimEnd() };
}

function sent(line: string, via: string, ...more: readonly string[]): Promise<Outcome> {
  const shell = new TestShell();
  shell.stdin.end(line);
  return shell.run("send", "a.B.string_UTF-8", "--via", via, ...more);
}

describe("plexo keygen", () => {
  test("makes a file that only its user may read, and prints the public key", async () => {
    const { file, key } = await generated("a.keys");
    expect(key).toHaveLength(40);
    expect(readFileSync(file, "utf8")).toContain(`\npublic-key ${key}\nsecret-key `);
    if (process.platform !== "win32") expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  test("never overwrites a file", async () => {
    const { file } = await generated("a.keys");
    const before = readFileSync(file, "utf8");
    const { exitCode, stdout, stderr } = await new TestShell().run("keygen", file);
    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: "" });
    expect(stderr).toMatch(
      /^plexo: cannot make the key file .*a\.keys: there is one already.* \(EEXIST\)/,
    );
    expect(readFileSync(file, "utf8")).toBe(before);
  });
});

describe("plexo keygen --shared", () => {
  afterEach(() => void vi.unstubAllEnvs());

  test("makes a key for PLEXO_KEY and ?key=, and never overwrites it", async () => {
    const file = join(folder, "a.key");
    const make = (): Promise<Outcome> => new TestShell().run("keygen", "--shared", file);
    expect(await make()).toEqual({ exitCode: 0, stdout: "", stderr: "" });
    const key = readFileSync(file, "utf8");
    expect(key).toMatch(/^[0-9a-f]{64}\n$/);
    if (process.platform !== "win32") expect(statSync(file).mode & 0o777).toBe(0o600);
    expect((await make()).exitCode).toBe(1);
    expect(readFileSync(file, "utf8")).toBe(key);

    vi.stubEnv("PLEXO_KEY", file);
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
    const echoing = new TestShell().run("echo", "a.>", "--count", "1", "--via", url);
    expect((await sent("secret", `${url}&key=${file}`)).exitCode).toBe(0);
    expect((await echoing).stdout).toContain('"value":"secret"');
  });

  test.each(["multicast", "mesh"])("a bad PLEXO_KEY keeps %s closed", async (scheme) => {
    const url = `${scheme}://?interface=127.0.0.1`;
    vi.stubEnv("PLEXO_KEY", join(folder, "none"));
    await expect(openGanglion(url)).rejects.toThrow(/cannot read the key file/);
    vi.stubEnv("PLEXO_KEY", "ab".repeat(32));
    await expect(openGanglion(url)).rejects.toThrow(/^PLEXO_KEY holds a key; [a-z ]+$/);
  });

  test("the constructor of a multicast node reads PLEXO_KEY", async () => {
    const file = join(folder, "a.key");
    await new TestShell().run("keygen", "--shared", file);
    const port = await freePort();
    vi.stubEnv("PLEXO_KEY", file);
    const node = new MulticastGanglion({ interface: "127.0.0.1", port });
    vi.unstubAllEnvs();
    onTestFinished(() => node.close());
    const arrived = new Promise((resolve) => node.reactRaw("a.B.string_UTF-8", resolve));
    const url = `multicast://239.255.0.0/16:${port}?interface=127.0.0.1&key=${file}`;
    expect((await sent("secret", url)).exitCode).toBe(0);
    expect(String(Buffer.from(await arrived))).toBe("secret");
  });
});

describe("plexo keygen on a full disk", () => {
  allNeed("a POSIX shell");

  let command: BuiltCommand;
  beforeAll(() => {
    command = new BuiltCommand();
  });
  afterAll(() => command.remove());

  test("leaves no file, so that it works once there is room", async () => {
    const file = join(folder, "a.keys");
    // A limit for the size of files stands for the full disk.
    const full = command.start(["keygen", file], { fileBlocksMax: 0 });
    expect(await full.exitCode).toBe(1);
    expect(String(full.stderr)).toMatch(/^plexo: cannot make the key file .*a\.keys: EFBIG/);
    expect(readdirSync(folder)).toEqual([]);
  });
});

describe("--via URL?curve=FILE", () => {
  test("sends and echoes over a pair whose ends know each other", async () => {
    const [hub, sensor] = [await generated("hub.keys"), await generated("sensor.keys")];
    appendFileSync(hub.file, `client ${sensor.key} sensor\n`);
    appendFileSync(sensor.file, `server ${hub.key}\n`);
    const port = await freePort();
    const bound = `pair://127.0.0.1:${port}?bind&curve=${hub.file}`;
    const echoing = new TestShell().run("echo", "a.B.string_UTF-8", "--count", "1", "--via", bound);
    const outcome = await sent("secret", `pair://127.0.0.1:${port}?curve=${sensor.file}`);
    // It may report a failed attempt, because the other end may start to listen a moment later.
    expect(outcome).toMatchObject({ exitCode: 0, stdout: "" });
    expect((await echoing).stdout).toContain('"value":"secret"');
  });

  test("reports at both ends that a client is refused", async () => {
    const [hub, sensor] = [await generated("hub.keys"), await generated("sensor.keys")];
    appendFileSync(sensor.file, `server ${hub.key}\n`);
    const port = await freePort();
    const bound = `pair://127.0.0.1:${port}?bind&curve=${hub.file}`;
    const shell = new TestShell();
    const echoing = shell.run("echo", "a.>", "--via", bound);
    const via = `pair://127.0.0.1:${port}?curve=${sensor.file}`;
    const { exitCode, stderr } = await sent("secret", via, "--wait", "5s");
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(
      /the peer refused the connection: 400, it does not accept this end's key/,
    );
    shell.interrupt();
    expect((await echoing).stderr).toContain(`its key ${sensor.key} is not one of the clients`);
  });

  test.each([
    ["pair://h:1?curve=", /its curve names no file/],
    [
      "pubsub://h:1?curve=no-such",
      /cannot read the key file no-such: there is no such file \(ENOENT\)/,
    ],
  ])("%s is refused", async (url, message) => {
    expect((await sent("", url)).stderr).toMatch(message);
  });

  test("a pair that connects to a server whose key it does not have is refused at once", async () => {
    const { file } = await generated("a.keys");
    const { exitCode, stderr } = await sent("", `pair://127.0.0.1:5580?curve=${file}`);
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/curve has no server key for 127\.0\.0\.1:5580, .*keys for: none/);
  });
});
