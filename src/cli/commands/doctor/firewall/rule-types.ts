/** Types for firewall rules, in the format of nftables. Source: libnftables-json(5). */

export type Statement = Readonly<Record<string, unknown>>;

export type Rule = readonly Statement[];

export interface Chain {
  readonly name: string;
  /** Only a base chain, where packets enter, has a hook, a type, a priority and a policy. */
  readonly hook?: string | undefined;
  readonly type?: string | undefined;
  readonly priority?: number | undefined;
  readonly policy?: string | undefined;
  /** For the hooks ingress and egress; undefined if they are not known. */
  readonly devices?: readonly string[] | undefined;
  readonly rules: readonly Rule[];
}

export interface Table {
  readonly family: string;
  readonly name: string;
  /** The command that manages this table. */
  readonly tool: "nft" | "iptables" | "iptables-nft" | "iptables-legacy";
  readonly chains: ReadonlyMap<string, Chain>;
}
