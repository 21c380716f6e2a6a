/** The CPU time of nested JSON between two Python programs, with their server. It needs Linux. */
import { resolve } from "node:path";
import { measureRow, ratioTable } from "../cpu-ratio/table.ts";
import { Team } from "../cpu-ratio/team.ts";

interface Side {
  readonly python: string;
  readonly server: {
    readonly pid: number | undefined;
    readonly port: number;
    readonly token?: string;
  };
}

export async function nestedTable(ours: Side, theirs: Side, isQuick: boolean): Promise<string> {
  const [rounds, bytesPerRound] = isQuick ? [1, 600_000] : [5, 2_000_000];
  using plexo = await startTeam("plexo", ours);
  using peer = await startTeam("nats-py", theirs);
  const rows: string[] = [];
  for (const hasUnset of [false, true]) {
    for (const bytes of [2_000, 20_000, 200_000]) {
      const load = { count: bytesPerRound / bytes, bytes, hasUnset };
      const name = `${bytes / 1_000} kB${hasUnset ? ", with unset fields" : ""}`;
      for (const team of [plexo, peer]) await team.run(load);
      const scene = { name, plexo: () => plexo.run(load), peer: () => peer.run(load) };
      rows.push(await measureRow(scene, rounds));
    }
  }
  const table = ratioTable("nested JSON, µs of CPU time", "nats-py", rows);
  return `${table}\n\nSender, subscriber and server together. Both programs validate each message with pydantic.`;
}

async function startTeam(library: string, { python, server }: Side): Promise<Team> {
  const { pid, port, token } = server;
  const team = new Team(pid);
  const command = [python, "-B", resolve("bench/python/nested.py")] as const;
  for (const role of ["subscriber", "sender"])
    await team.start(command, { library, role, port, token });
  return team;
}
