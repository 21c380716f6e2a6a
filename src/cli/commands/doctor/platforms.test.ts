import { expect, test } from "vitest";
import { pretendInterfaces } from "../../../../test/support/host-interfaces.ts";
import { firewallFindings } from "./firewall.ts";
import { examineInterface } from "./multicast-checks.ts";
import { holderCommand } from "./port-check.ts";
import { examineClock, judgeBuffer, judgeFiles } from "./system-checks.ts";

const networkInterface = {
  name: "lo",
  address: "127.0.0.1",
  family: "IPv4",
  internal: true,
} as const;

const wordsOf = {
  linux: /\bip (?:route|link)|net\.core|timedatectl|systemd|limits\.conf|ufw|nft/,
  darwin: /System Settings|launchd|ifconfig|route add -net|kern\.ipc/,
  win32: /netsh|findstr|administrator|Windows/,
};

test.each(["darwin", "win32"] as const)(
  "the remedies on %s name no other system's commands",
  (platform) => {
    pretendInterfaces({ lo: "127.0.0.1/8", en0: "192.0.2.7/24" });
    const findings = [
      examineClock(0, "2025c", platform),
      judgeFiles({ limit: 20, count: 20 }, platform),
      judgeBuffer(1024, platform),
      ...examineInterface(networkInterface, false, platform),
      ...examineInterface(undefined, false, platform),
      ...firewallFindings({ multicastPort: 5560, tcpPorts: [5570] }, platform),
    ];
    expect(findings.at(-1)?.state).toBe("unseen");
    const text = [...findings.map(({ remedy }) => remedy), holderCommand(5570, platform)].join(
      "\n",
    );
    const systems = Object.entries(wordsOf).flatMap(([name, words]) =>
      words.test(text) ? name : [],
    );
    expect(systems).toEqual([platform]);
  },
);

test.each(["Ethernet 2", "a;b"])("the interface %s is named by its address", (name) => {
  pretendInterfaces({ lo: "127.0.0.1/8", [name]: "192.0.2.7/24" });
  expect(examineInterface(networkInterface, false, "linux")).toMatchObject([
    { remedy: "use multicast://?interface=192.0.2.7" },
  ]);
});
