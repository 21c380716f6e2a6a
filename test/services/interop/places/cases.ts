/** Places: how plexo's multicast nodes behave where multicast does not work, or stops working. */
import { checkSame } from "../check-same.ts";
import { Lan } from "../epgm/lan.ts";
import type { Playable } from "../playable.ts";
import { Inhabitant, type Inhabiting } from "./inhabitant.ts";
import { PortTaker } from "./port-taker.ts";

type Settle = (inhabiting: Inhabiting) => Inhabitant;

interface Place {
  readonly lan: Lan;
  readonly settle: Settle;
}

export const placeCases: readonly Playable[] = [
  place(
    "nowhere: no route to groups, and no loopback interface: it says so",
    async ({ lan, settle }) => {
      const host = lan.host("here");
      await host.ip("link", "set", "lo", "down");
      await host.ip("link", "set", "eth0", "down");
      await settle({ host }).refused(
        /no route leads to .* no loopback interface; name an interface/,
      );
    },
  ),
  place("no such interface: it names those that there are", async ({ lan, settle }) => {
    const node = settle({ host: lan.host("here"), options: { interface: "wlan7" } });
    await node.refused(/no interface "wlan7" .*there are: .*eth0 \(10\.77\.0\.1\)/);
  }),
  place("the port is taken: it says what to do", async ({ lan, settle }) => {
    const host = lan.host("here");
    await using taker = new PortTaker(host);
    await taker.listening();
    const options = { interface: "eth0" };
    await settle({ host, options }).refused(
      /another program.* exclusive use of this port.* stop it.* another port/,
    );
  }),
  place("a firewall keeps what is sent: an incident says so", async ({ lan, settle }) => {
    const host = lan.host("here");
    await host.nft("add table inet wall");
    await host.nft("add chain inet wall out { type filter hook output priority 0; }");
    await host.nft("add rule inet wall out ip daddr 239.255.0.0/16 drop");
    await settle({ host, options: { interface: "eth0" } }).told(
      /a firewall of this machine forbids it/,
    );
  }),
  place(
    "an interface without multicast: nothing comes back, and it says so",
    async ({ lan, settle }) => {
      const host = lan.host("here");
      await host.nft("add table inet wall");
      await host.nft("add chain inet wall in { type filter hook input priority 0; }");
      await host.nft("add rule inet wall in ip daddr 239.255.0.0/16 drop");
      await settle({ host, options: { interface: "eth0" } }).told(
        /nothing that is sent to groups by eth0/,
      );
    },
  ),
  place(
    "the address of an interface changes: all is joined anew, and goes on",
    async ({ lan, settle }) => {
      const host = lan.host("here");
      const options = { interface: "eth0" };
      const moving = await settle({ host, options, types: ["Tea"] }).open();
      const staying = await settle({ host: lan.host("there"), options, types: ["Soup"] }).open();
      await exchange(staying, moving, "Tea", "10.77.0.2");
      await host.ip("address", "flush", "dev", "eth0");
      await moving.told(/interface eth0 .* has gone; its groups are joined again when it is back/);
      await host.ip("address", "add", "10.77.0.99/24", "dev", "eth0");
      await moving.told(/multicast now uses eth0 \(10\.77\.0\.99\)/);
      await exchange(moving, staying, "Soup", "10.77.0.99");
      moving.heard.clear();
      await exchange(staying, moving, "Tea", "10.77.0.2");
    },
  ),
  place(
    "too few files may be open: who sends does not count on what is not heard",
    async ({ lan, settle }) => {
      const types = Array.from({ length: 200 }, (_, index) => `Type${index}`);
      const options = { interface: "eth0" };
      const sender = await settle({ host: lan.host("there"), options }).open();
      const poor = await settle({ host: lan.host("here"), options, types, filesMax: 160 }).open();
      await poor.told(/too many files open; raise its limit \(ulimit -n\)/);
      sender.tell(...types);
      await sender.until("to send what is heard", () => sender.sent.size >= 20);
      // Either of them may be the last to report.
      const isAllHeard = (): boolean => poor.heard.size === sender.sent.size;
      await Promise.race([
        poor.until("to hear all that was sent", isAllHeard),
        sender.until("to send no more than is heard", isAllHeard),
      ]);
      if (sender.sent.size === types.length) throw new Error("all types could be heard");
    },
  ),
  place(
    "a host on two networks: its nodes hear that of their interface",
    async ({ lan, settle }) => {
      const host = lan.host("here");
      await host.ip("link", "add", "eth1", "type", "veth", "peer", "name", "eth2");
      for (const [index, device] of ["eth1", "eth2"].entries()) {
        await host.ip("address", "add", `10.78.${index}.1/24`, "dev", device);
        await host.ip("link", "set", device, "up");
      }
      const types = ["Tea"];
      const near = await settle({ host, options: { interface: "eth0" }, types }).open();
      const apart = await settle({ host, options: { interface: "eth1" }, types }).open();
      const local = await settle({ host, options: { interface: "lo" }, types }).open();
      const other = await settle({
        host: lan.host("there"),
        options: { interface: "eth0" },
      }).open();
      await exchange(other, near, "Tea", "10.77.0.2");
      await other.meets(1);
      checkSame("whom the others hear", [apart.peerCount, local.peerCount], [0, 0]);
    },
  ),
];

/** Lets `sender` send a type as soon as it knows of a listener, and waits until `receiver` hears it. */
async function exchange(
  sender: Inhabitant,
  receiver: Inhabitant,
  type: string,
  from: string,
): Promise<void> {
  sender.tell(type);
  await receiver.until(`to hear ${type} from ${from}`, () => receiver.heard.has(`${type} ${from}`));
}

function place(name: string, act: (place: Place) => Promise<void>): Playable {
  return {
    name: `places; ${name}`,
    play: async () => {
      await using lan = await Lan.open({ near: ["here", "there"] });
      const settled: Inhabitant[] = [];
      const settle = (inhabiting: Inhabiting): Inhabitant => {
        const inhabitant = new Inhabitant(inhabiting);
        settled.push(inhabitant);
        return inhabitant;
      };
      try {
        await act({ lan, settle });
      } finally {
        for (const inhabitant of settled) await inhabitant[Symbol.asyncDispose]();
      }
    },
  };
}
