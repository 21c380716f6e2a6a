/** A request runs at most once, and on a calm path it gets its reply. */
import type { History, Report, Run } from "../history.ts";
import { groupBy, type Truth } from "../truth.ts";
import { type Checks, clientKind, delayMs, silenceMs } from "./check.ts";

/** A request may start this long after its end, since the cancellation has to travel. */
const cancelMs = 1_500;
const linkDelayMsMax = 2_250;
/** How long a reply may take on a calm path. Each hop can have a stall that is too short to notice. */
const replyMs = 2_000;
/** For this long, a bridge reports to new requesters that a type has had a responder. */
const reportMs = 60_000;

export const requestChecks: Checks = {
  "a request runs at most once, and as its outcome says": {
    casesMin: { all: 200, client: 50 },
    judge({ history }, expect) {
      for (const { asked, starts, outcome, text } of requestsOf(history)) {
        const countMax = ["nobody", "busy", "unheard"].includes(outcome) ? 0 : 1;
        const isCountRight =
          outcome === "replied" ? starts.length === 1 : starts.length <= countMax;
        expect(isCountRight && outcome !== "wrong-reply", asked, text, clientKind(starts[0]?.run));
      }
    },
  },

  "a request does not start after it was cancelled or has timed out": {
    casesMin: { all: 3, "disturbed client": 3 },
    judge(truth, expect) {
      for (const { asked, starts, outcome, endMs, text } of requestsOf(truth.history)) {
        if (outcome !== "cancelled" && outcome !== "timed-out") continue;
        const late = starts.find(({ atMs, run }) => {
          // A responder cannot know of a cancellation that is still on its delayed link, or its server's.
          const isDelayed = truth
            .troublesOf([run.place, run.server ?? []].flat(), endMs, atMs)
            .some((each) => each.isPartial);
          return (
            atMs > endMs + cancelMs + (isDelayed && outcome === "cancelled" ? linkDelayMsMax : 0)
          );
        });
        // A stall may fall between the responder's decision and the handler's report. A pause is no excuse.
        const isStalled = (...places: string[]) => {
          const troubles = late ? truth.troublesOf(places, endMs, late.atMs) : [];
          return troubles.length > 0 && troubles.every(({ cause }) => cause === "stall");
        };
        // The backlog of a bridge that is short of CPU time delays a cancellation as a slow link does.
        const isInBacklog =
          outcome === "cancelled" && late?.run.network !== asked.run.network && isStalled("bridge");
        const isAtDisturbedClient = respondersOf(truth.history, asked, endMs).some(
          ({ place, server }) =>
            server !== undefined &&
            truth
              .troublesOf([place], endMs, endMs)
              .some(({ cause, toMs }) => cause === "fault" && toMs > endMs + cancelMs),
        );
        const isRight = !late || isStalled("machine", late.run.place) || isInBacklog;
        expect(isRight, asked, text, isAtDisturbedClient ? "disturbed client" : undefined);
      }
    },
  },

  "a request reaches a responder that is there": {
    casesMin: { all: 200, client: 50 },
    judge(truth, expect) {
      const { history, connectedMs } = truth;
      // On a broker, a request goes to native services while the first bridge is still finding its peers.
      const foundMs = (history.runs.find(({ place }) => place === "bridge")?.upMs ?? 0) + delayMs;
      const requests = requestsOf(history);
      for (const request of requests) {
        const { asked, starts, endMs, text } = request;
        const isOnBroker = asked.run.needs.some((place) => /-(?:nats|mqtt)$/.test(place));
        if (isOnBroker && asked.atMs < foundMs) continue;
        const present = respondersOf(history, asked, endMs);
        if (present.length === 0) continue;
        const waitedMs = starts.length > 0 ? 0 : connectedMs(asked.run, present, asked.atMs, endMs);
        if (waitedMs > delayMs && isOnBroker && isForServices(truth, request, requests)) continue;
        expect(waitedMs <= delayMs, asked, text, clientKind(present[0]));
      }
    },
  },

  "a request on a calm path gets its reply": {
    casesMin: { all: 30, "through the bridge": 5, "over HTTP": 3, client: 10 },
    judge({ history, isConnected }, expect) {
      for (const { asked, outcome, endMs, text } of requestsOf(history)) {
        const isImpatient = asked.timeoutMs < replyMs || outcome === "cancelled";
        const responders = respondersOf(history, asked, endMs);
        const untilMs = Math.max(endMs, asked.atMs + replyMs);
        if (isImpatient || responders.length === 0) continue;
        if (!isConnected(asked.run, responders, asked.atMs, untilMs)) continue;
        const isBridged = responders.every(({ network }) => network !== asked.run.network);
        const route = isBridged ? "through the bridge" : undefined;
        expect(
          outcome === "replied",
          asked,
          text,
          asked.run.place === "gateway" ? "over HTTP" : route,
          clientKind(responders[0]),
        );
      }
    },
  },
};

type Request = ReturnType<typeof requestsOf>[number];

/**
 * True if no responder was reachable at the start of a request, and neither the requester nor a
 * reachable bridge knew of an earlier one. The request then goes to native services. It must not be
 * repeated, because a broker does not tell a service that is working from a logger.
 */
function isForServices(truth: Truth, { asked, endMs }: Request, all: readonly Request[]): boolean {
  const { history, isConnected } = truth;
  const isReachable = (run: Run) => isConnected(asked.run, [run], asked.atMs, asked.atMs + replyMs);
  if (respondersOf(history, asked, endMs).some(isReachable)) return false;
  const bridge = history.runs.findLast((run) => run.place === "bridge" && run.upMs < asked.atMs);
  const bridgePath = ["machine", "bridge", ...asked.run.needs];
  const canReport = truth.troublesOf(bridgePath, asked.atMs, asked.atMs + replyMs).length === 0;
  const reportedFromMs = bridge && canReport ? Math.max(bridge.upMs, endMs - reportMs) : Infinity;
  return !all.some(({ asked: earlier, starts }) => {
    const hasRun = earlier.type === asked.type && starts.some(({ atMs }) => atMs < asked.atMs);
    return hasRun && (earlier.run === asked.run || earlier.atMs > reportedFromMs);
  });
}

/** The request may have gone to any of these, also to one whose end has not been noticed yet. */
function respondersOf(history: History, asked: Report<"asked">, endMs: number): Run[] {
  const runs = history.all("answers").flatMap(({ type, run }) => (type === asked.type ? run : []));
  return runs.filter(
    (run) => run.startMs < endMs && (run.exitMs ?? Infinity) + silenceMs > asked.atMs,
  );
}

function requestsOf(history: History) {
  const allStarts = groupBy(history.all("ran"), ({ serial }) => serial);
  const ends = new Map(history.all("ended").map((each) => [each.serial, each]));
  return history.all("asked").map((asked) => {
    const starts = allStarts.get(asked.serial) ?? [];
    const { outcome = "open", atMs: endMs = asked.atMs } = ends.get(asked.serial) ?? {};
    const after = ({ atMs }: { atMs: number }) => `after ${Math.round(atMs - asked.atMs)} ms`;
    const where = starts.map((start) => `${start.run.name} ${after(start)}`).join(", ") || "nobody";
    const text = `got "${outcome}" for ${asked.serial} ${after({ atMs: endMs })}; started by ${where}`;
    return { asked, starts, outcome, endMs, text };
  });
}
