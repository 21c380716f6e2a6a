import { expect, test } from "vitest";
import { firewallFindings } from "./firewall.ts";

const ports = { multicastPort: 7000, tcpPorts: [5570, 8080] };

test.each(["linux", "darwin", "win32", "freebsd"])("%s is told every port", (platform) => {
  expect(firewallFindings(ports, platform).map(({ evidence }) => evidence)).toEqual([
    "it must admit UDP port 5599 and TCP ports 5600 to 5663",
    "it must admit UDP port 7000 and IGMP",
    "it must admit TCP port 5570 and TCP port 8080",
  ]);
});

test.each(["linux", "darwin", "win32"])("each remedy on %s contains its commands", (platform) => {
  for (const { remedy, commands = [] } of firewallFindings(ports, platform)) {
    expect(commands).not.toEqual([]);
    for (const command of commands) expect(remedy).toContain(command);
  }
});

test("Windows gets one rule for each range of ports", () => {
  const rules = firewallFindings(ports, "win32").flatMap(({ commands = [] }) =>
    commands.map((each) => each.slice(each.indexOf("protocol="))),
  );
  expect(rules).toEqual([
    "protocol=UDP localport=5599 remoteip=localsubnet",
    "protocol=TCP localport=5600-5663",
    "protocol=UDP localport=7000 remoteip=localsubnet",
    "protocol=TCP localport=5570",
    "protocol=TCP localport=8080",
  ]);
});
