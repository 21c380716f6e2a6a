import { expect, test } from "vitest";
import type { Incident } from "../../core/incident.ts";
import { Counters } from "../../core/stats.ts";
import { TransportError } from "../../util/errors.ts";
import { IncidentRateLimiter } from "../incident-rate-limiter.ts";
import { IncidentReporter } from "./incident-reporter.ts";

function makeTroubles(): {
  readonly troubles: IncidentReporter;
  readonly counters: Counters;
  readonly ration: IncidentRateLimiter;
  readonly told: Incident[];
} {
  const told: Incident[] = [];
  const counters = new Counters();
  const ration = new IncidentRateLimiter((incident) => told.push(incident));
  const troubles = new IncidentReporter((incident) => ration.report(incident), counters);
  return { troubles, counters, ration, told };
}

test("a failure of every datagram is reported once, and the number of the others at the end", () => {
  const { troubles, ration, told } = makeTroubles();
  for (const group of ["239.255.0.0", "239.255.0.1", "239.255.0.2"]) {
    troubles.failed(
      new TransportError(`cannot send to ${group}`, { details: { group, code: "EPERM" } }),
    );
  }
  expect(told).toMatchObject([{ kind: "connection-failed" }]);
  expect(told[0]?.message).toContain("cannot send to 239.255.0.0");
  ration.end();
  expect(told).toMatchObject([{}, { kind: "connection-failed", count: 2 }]);
});

test("the report that no packets come back says what to do", () => {
  const { troubles, told } = makeTroubles();
  const via = { name: "eth0", address: "10.0.0.1", family: "IPv4", internal: false } as const;
  troubles.noLoopback(via, 5560, "239.255.0.0/16");
  expect(told[0]?.message).toMatch(
    /by eth0 \(10\.0\.0\.1\) comes back: .* allow UDP port 5560 to 239\.255\.0\.0\/16/,
  );
});

test("every refused datagram is counted, and each reason is reported separately", () => {
  const { troubles, counters, ration, told } = makeTroubles();
  for (let count = 0; count < 100; count += 1) troubles.refused("sealed");
  expect(counters.snapshot().dropped).toEqual({ malformed: 100 });
  ration.end();
  expect(told).toHaveLength(21);
  expect(told.map(({ count = 1 }) => count).reduce((sum, count) => sum + count)).toBe(100);
});

test("while the node closes, what the system refuses is not reported, but that nothing comes back is", () => {
  const { troubles, told } = makeTroubles();
  const via = { name: "eth0", address: "10.0.0.1", family: "IPv4", internal: false } as const;
  troubles.closing();
  troubles.failed(new TransportError("cannot join 239.255.0.0"));
  expect(told).toEqual([]);
  troubles.noLoopback(via, 5560, "239.255.0.0/16");
  expect(told).toMatchObject([{ kind: "connection-failed" }]);
});
