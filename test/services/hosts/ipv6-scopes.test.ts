/** Linux has no IPv6 multicast on loopback, so this runs in a network namespace. Needs root. */
import { execFile } from "node:child_process";
import process from "node:process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const network = `
  ip link add eth0 type veth peer name eth1
  ip address add fd00::1/64 dev eth0 nodad
  ip link set eth1 up
  ip link set eth0 up
  exec "$@"`;

const program = `
  import { openEpgm } from "plexo/epgm";
  const options = { interface: "fd00::1", family: "IPv6", open: true };
  const [sender, receiver] = [await openEpgm(options), await openEpgm(options)];
  for (const scope of ["ff11", "ff12", "ff15"]) {
    const group = scope + "::77";
    let message;
    const arrived = new Promise((resolve) => (message = resolve));
    await receiver.join(group, { message });
    await (await sender.join(group)).send([Buffer.from(scope)]);
    console.log(String(Buffer.from((await arrived)[0])));
  }
  await Promise.all([sender.close(), receiver.close()]);`;

test("EPGM messages come over IPv6, by groups of each scope", async ({ signal }) => {
  const node = [process.execPath, "--input-type=module", "--eval", program];
  const args = ["--net", "sh", "-ec", network, "sh", ...node];
  const { stdout } = await promisify(execFile)("unshare", args, { signal });
  expect(stdout).toBe("ff11\nff12\nff15\n");
});
