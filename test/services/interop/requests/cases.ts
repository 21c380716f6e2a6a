/** Request/reply between the current code and the previous release. */
import { checkSame } from "../check-same.ts";
import type { Playable } from "../playable.ts";
import { onEachTransport, type Servers, type Testbed, type Version } from "../versions.ts";
import { RequestProgram } from "./program.ts";
import { checkSameSet, numbered, Workload } from "./workload.ts";

interface Cast {
  readonly requester: Version;
  readonly responders: readonly Version[];
  readonly logger: Version;
}

/** The first two are those for CI. */
const casts: readonly Cast[] = [
  { requester: "previous", responders: ["ours"], logger: "ours" },
  { requester: "ours", responders: ["previous"], logger: "previous" },
  { requester: "ours", responders: ["ours"], logger: "previous" },
  { requester: "previous", responders: ["previous"], logger: "ours" },
  { requester: "previous", responders: ["previous", "ours"], logger: "previous" },
  { requester: "ours", responders: ["previous", "ours"], logger: "ours" },
];

export function requestCasesOf(servers: Servers, isQuick: boolean): readonly Playable[] {
  const cases = (what: string, play: (testbed: Testbed) => Promise<void>) =>
    onEachTransport(servers, (transport) => `requests; ${transport}; ${what}`, play);
  const castCases = (cast: Cast) =>
    cases(
      `${cast.requester} asks ${cast.responders.join(" and ")}, ${cast.logger} logs`,
      (testbed) => playCast(testbed, cast),
    );
  const bridgeCases = (ends: Version, middle: Version) =>
    cases(`${ends} asks ${ends} through a bridge of ${middle}`, (testbed) =>
      playBridge(testbed, ends, middle),
    );
  return [
    ...casts.slice(0, isQuick ? 2 : undefined).flatMap(castCases),
    ...bridgeCases("ours", "previous"),
    ...bridgeCases("previous", "ours"),
    ...cases("ours closes while previous asks", playClose),
  ];
}

async function playCast(testbed: Testbed, cast: Cast): Promise<void> {
  const [hub, loggerUrls, ...urls] = await testbed.network(2 + cast.responders.length);
  const requester = testbed.own(new RequestProgram("requester", cast.requester, hub));
  const [logger, ...responders] = await Promise.all([
    start(testbed, "logger", cast.logger, loggerUrls),
    ...cast.responders.map((version, index) => start(testbed, "responder", version, urls[index])),
  ]);
  await subscribed(testbed, requester, "foo", responders.length + 1);
  for (const each of responders) await subscribed(testbed, each, "bar", 1);
  await discovered(testbed, requester, responders.length);

  await runLogged(new Workload(requester, responders), logger);
  checkNoIncidents(requester, logger);
  checkPoolIncidents(testbed, responders);
}

async function playBridge(testbed: Testbed, ends: Version, middle: Version): Promise<void> {
  const [near = [], requesterUrls] = await testbed.network(2);
  const [far = [], responderUrls, loggerUrls] = await testbed.network(3);
  const requester = testbed.own(new RequestProgram("requester", ends, requesterUrls));
  const [bridge, responder, logger] = await Promise.all([
    start(testbed, "bridge", middle, [...near, ...far]),
    start(testbed, "responder", ends, responderUrls),
    start(testbed, "logger", ends, loggerUrls),
  ]);
  await subscribed(testbed, requester, "foo", 1);
  await subscribed(testbed, responder, "bar", 1);
  await subscribed(testbed, bridge, "foo", 2);
  await discovered(testbed, requester, 1);
  await runLogged(new Workload(requester, [responder]), logger);
  checkNoIncidents(requester, bridge, responder, logger);
}

/** The closing responder finishes the requests that it can, and its successor repeats none of them. */
async function playClose(testbed: Testbed): Promise<void> {
  const [hub, closingUrls, successorUrls] = await testbed.network(3);
  const requester = testbed.own(new RequestProgram("requester", "previous", hub));
  const closing = await start(testbed, "responder", "ours", closingUrls);
  await subscribed(testbed, requester, "foo", 1);
  await discovered(testbed, requester, 1);
  const ask = (requests: readonly string[]) =>
    Promise.all(requests.map((request) => requester.run({ ask: request })));
  const repliesOf = ({ name }: RequestProgram, requests: readonly string[]) =>
    requests.map((request) => `${name}: ${request}`);

  const slow = numbered("slow", 5);
  const [replies] = await Promise.all([
    ask([...slow, "hang"]),
    closing.reported("executed", ...slow, "hang").then(() => closing.finish()),
  ]);
  checkSame("replies during the close", replies, [...repliesOf(closing, slow), "no reply: gone"]);

  // A pair has queued the earlier requests for the successor.
  const successor = await start(testbed, "responder", "ours", successorUrls);
  // `ask` waits only 1.5 s for a successor, and a reconnect can take longer.
  await requester.run({ discover: 1 });
  const later = numbered("later", 5);
  checkSame("replies of the successor", await ask(later), repliesOf(successor, later));
  await successor.reported("executed", ...later);
  checkSameSet("executions of the successor", successor.reports.executed, later);
  checkPoolIncidents(testbed, [closing, successor]);
}

async function runLogged(workload: Workload, logger: RequestProgram): Promise<void> {
  await workload.run();
  await logger.reported("logged", ...workload.messages);
  checkSameSet("logged messages", logger.reports.logged, workload.messages);
}

async function start(
  testbed: Testbed,
  role: "responder" | "logger" | "bridge",
  version: Version,
  urls: readonly string[] | undefined,
): Promise<RequestProgram> {
  const program = testbed.own(new RequestProgram(role, version, urls));
  await program.run({ become: role });
  return program;
}

async function subscribed(
  { hasBroker }: Testbed,
  sender: RequestProgram,
  type: "foo" | "bar",
  receivers: number,
): Promise<void> {
  if (!hasBroker) await sender.run({ ready: type, receivers });
}

/** A broker does not count subscribers, so only a reply shows that the requester knows a responder. */
async function discovered(
  { hasBroker }: Testbed,
  requester: RequestProgram,
  responders: number,
): Promise<void> {
  if (hasBroker) await requester.run({ discover: responders });
}

function checkNoIncidents(...programs: readonly RequestProgram[]): void {
  checkSame(
    "incidents",
    programs.flatMap(({ incidents }) => incidents),
    [],
  );
}

/** A hub of pairs forwards each reply to the other responders, which do not subscribe to replies. */
function checkPoolIncidents({ transport }: Testbed, pool: readonly RequestProgram[]): void {
  const getsReplies = transport === "pair" && pool.length > 1;
  const incidents = pool.flatMap((each) => each.incidents);
  const isExpected = (text: string): boolean => getsReplies && /unclaimed \S*Bar/.test(text);
  checkSame(
    "incidents of responders",
    incidents.filter((text) => !isExpected(text)),
    [],
  );
}
