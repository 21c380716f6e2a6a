/** A process with a rival's server or with its crowd of clients. It does what its parent calls for. */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { WebSocket } from "ws";
import { deviceJobs } from "../devices/jobs.ts";
import { keptTypeJobs } from "../kept-types/jobs.ts";
import { clients } from "./clients.ts";
import { Fleet, followTanks } from "./devices.ts";
import type { RivalName } from "./rivals.ts";
import { startServer } from "./servers.ts";

let receive = (): void => {};
let demands: ((count: number) => void)[] = [];
const fleet = new Fleet();

const jobs = {
  ...deviceJobs,
  ...keptTypeJobs,
  serve: startServer,

  /** @returns The bytes of the heap and of buffers after a collection. */
  async memory(): Promise<number> {
    globalThis.gc?.();
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  },

  async cpuMs(): Promise<number> {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  },

  joinDevices: (name: RivalName, url: string, count: number) => fleet.join(name, url, count),

  followDevice: (name: RivalName, url: string) =>
    followTanks(name, url, ["tank-7"], () => receive()),

  /** Each update waits until the page of `followDevice` has the one before. */
  async updateDevices(times: number): Promise<void> {
    for (let count = 1; count <= times; count++) {
      const received = new Promise<void>((resolve) => {
        receive = resolve;
      });
      await Promise.all([received, fleet.update(count)]);
    }
  },

  /** @returns Milliseconds of CPU time per second. */
  async idle(seconds: number): Promise<number> {
    const beforeMs = await jobs.cpuMs();
    await sleep(1_000 * seconds);
    return ((await jobs.cpuMs()) - beforeMs) / seconds;
  },

  /** @returns The milliseconds until all have the set-point. */
  async connect(name: RivalName, url: string, count: number): Promise<number> {
    const startMs = performance.now();
    const connect = clients(WebSocket)[name];
    demands = await Promise.all(Array.from({ length: count }, () => connect(url, () => receive())));
    return performance.now() - startMs;
  },

  /** @returns The milliseconds from one client's demand until all have the reading. */
  fanOut(): Promise<number> {
    return new Promise((resolve) => {
      const startMs = performance.now();
      let missing = demands.length;
      receive = () => {
        if (--missing === 0) resolve(performance.now() - startMs);
      };
      demands[0]?.(1);
    });
  },
};

export type Jobs = typeof jobs;

process.on("message", ([name, ...args]: [keyof Jobs, ...never[]]) => {
  const job: (...args: never[]) => Promise<unknown> = jobs[name];
  void job(...args).then((result) => process.send?.(result ?? null));
});
process.on("disconnect", () => process.exit());
