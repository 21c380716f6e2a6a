import { describe, expect, test } from "vitest";
import { blockingChainsOf } from "./blocking-chains.ts";
import type { Packet } from "./packet.ts";
import { tablesOfIptables } from "./parse-iptables.ts";

const multicast: Packet = {
  way: "in",
  interface: "eth0",
  address: "10.77.0.1",
  protocol: "udp",
  port: 5560,
  group: "239.255.0.1",
};

/** What becomes of it by the rules of a chain INPUT with the policy DROP, as `iptables-save` prints them. */
function fateOf(rules: readonly string[], packet: Packet = multicast, policy = "DROP") {
  const chains = [`:INPUT ${policy} [0:0]`, ":OUTPUT ACCEPT [0:0]", ":own - [0:0]"];
  const text = ["*filter", ...chains, ...rules.map((rule) => `-A ${rule}`), "COMMIT", ""];
  const tables = tablesOfIptables(text.join("\n"), "iptables");
  const [barrier] = blockingChainsOf(packet, tables, { isBridge: false, lower: [] });
  return barrier === undefined ? "passes" : barrier.isCertain ? "dropped" : "open";
}

describe("a firewall that drops what no rule accepts", () => {
  test.each([
    ["INPUT -j ACCEPT", "passes"],
    ["INPUT -i lo -j ACCEPT", "dropped"],
    ["INPUT ! -i lo -j ACCEPT", "passes"],
    ["INPUT -i eth+ -j ACCEPT", "passes"],
    ["INPUT -p udp -m udp --dport 5560 -j ACCEPT", "passes"],
    ["INPUT -p tcp -m tcp --dport 5560 -j ACCEPT", "dropped"],
    ["INPUT -p udp -m udp --dport 5000:6000 -j ACCEPT", "passes"],
    ["INPUT -p udp -m multiport --dports 53,5560 -j ACCEPT", "passes"],
    ["INPUT -p udp -m multiport ! --dports 53,5560 -j ACCEPT", "dropped"],
    ["INPUT -d 239.255.0.0/16 -j ACCEPT", "passes"],
    ["INPUT -d 224.0.0.251/32 -p udp -m udp --dport 5353 -j ACCEPT", "dropped"],
    ["INPUT -s 10.0.0.0/8 -j ACCEPT", "open"],
    ["INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT", "dropped"],
    ["INPUT -m addrtype --dst-type MULTICAST -j ACCEPT", "passes"],
    ["INPUT -m limit --limit 3/min -j ACCEPT", "open"],
    ['INPUT -m limit --limit 3/min -j LOG --log-prefix "no -j ACCEPT "', "dropped"],
    ['INPUT -p udp -m comment --comment "for \\"all\\" -s x" -j ACCEPT', "passes"],
    ["INPUT -m comment --comment -j -j ACCEPT", "passes"],
    ["INPUT -d 239.0.0.1/255.0.0.255 -j ACCEPT", "open"],
    ["INPUT -p 17 -j ACCEPT", "passes"],
    ["INPUT -p udp -m udp --sport 53 -j ACCEPT", "dropped"],
    ["INPUT -p udp -m udp --sport 40000 -j ACCEPT", "open"],
    ["INPUT -p udp -m strange -j ACCEPT", "open"],
    ["INPUT -p udp -j STRANGE", "open"],
  ])("and has the rule %s: %s", (rule, fate) => {
    expect(fateOf([rule])).toBe(fate);
  });

  test("follows its chains, there and back", () => {
    const accepts = "own -p udp -m udp --dport 5560 -j ACCEPT";
    expect(fateOf(["INPUT -j own", accepts])).toBe("passes");
    expect(fateOf(["INPUT -j own", "own -j RETURN", accepts])).toBe("dropped");
    expect(fateOf(["INPUT -j own", "INPUT -j ACCEPT", "own -j RETURN"])).toBe("passes");
    expect(fateOf(["INPUT -g own", "INPUT -j ACCEPT", "own -j RETURN"])).toBe("dropped");
  });
});

test("a firewall that accepts by default may drop some packets, or all", () => {
  expect(fateOf([], multicast, "ACCEPT")).toBe("passes");
  expect(fateOf(["INPUT -s 10.0.0.0/8 -j DROP"], multicast, "ACCEPT")).toBe("open");
  expect(fateOf(["INPUT -p udp -j REJECT"], multicast, "ACCEPT")).toBe("dropped");
  expect(fateOf(["INPUT -p udp -j REJECT"], { ...multicast, way: "out" }, "ACCEPT")).toBe("passes");
});
