import { JetStreamApiError } from "@nats-io/jetstream";
import { jserrors } from "@nats-io/jetstream/internal";
import { errors } from "@nats-io/transport-node";
import { expect, test } from "vitest";
import { TransportError, UsageError } from "../../util/errors.ts";
import { loadNats } from "./load-library.ts";
import {
  classifyError,
  classifyReply,
  explain,
  isAuthRejection,
  isServerError,
  streamNotFound,
} from "./server-errors.ts";

// As nats-server 2.9 to 2.15 write them: `server/errors.json`.
const rows = [
  ["passes", "server", 400, 10_002, "resource limits exceeded for account"],
  ["passes", "server", 400, 10_005, "no suitable peers for placement"],
  ["passes", "server", 500, 10_007, "JetStream cluster not assigned to this server"],
  ["passes", "server", 503, 10_008, "JetStream system temporarily unavailable"],
  ["passes", "server", 500, 10_009, "JetStream cluster can not handle request"],
  ["passes", "server", 404, 10_014, "consumer not found"],
  ["passes", "server", 503, 10_023, "insufficient resources"],
  ["passes", "server", 400, 10_026, "maximum consumers limit reached"],
  ["passes", "server", 500, 10_028, "insufficient memory resources available"],
  ["passes", "server", 503, 10_039, "JetStream not enabled for account"],
  ["passes", "server", 500, 10_047, "insufficient storage resources available"],
  ["passes", "server", 400, 10_058, "stream name already in use with a different configuration"],
  ["passes", "server", 404, 10_059, "stream not found"],
  ["passes", "server", 503, 10_076, "JetStream not enabled"],
  ["passes", "server", 503, 10_077, "maximum bytes exceeded"],
  [
    "passes",
    "program",
    400,
    10_099,
    "multiple non-filtered consumers not allowed on workqueue stream",
  ],
  ["passes", "program", 400, 10_100, "filtered consumer not unique on workqueue stream"],
  ["passes", "server", 500, 10_118, "stream is offline"],
  ["passes", "server", 400, 10_148, "consumer already exists"],
  ["passes", "server", 400, 10_149, "consumer does not exist"],
  ["passes", "server", 409, 10_158, "duplicate message id is in process"],
  ["passes", "server", 429, 10_167, "too many requests"],
  ["stays", "program", 400, 10_003, "bad request"],
  ["stays", "server", 400, 10_027, "maximum number of streams reached"],
  ["stays", "program", 500, 10_052, "stream name is too long, maximum allowed is 255"],
  ["stays", "program", 400, 10_054, "message size exceeds maximum allowed"],
  ["stays", "program", 400, 10_065, "subjects overlap with an existing stream"],
  ["stays", "program", 500, 10_074, "replicas > 1 not supported in non-clustered mode"],
  ["stays", "program", 503, 10_077, "message too large"],
  ["stays", "program", 400, 10_097, "header size exceeds maximum allowed of 64k"],
  ["stays", "program", 400, 10_101, "consumer must be deliver all on workqueue stream"],
  ["stays", "server", 400, 10_109, "invalid operation on sealed stream"],
  ["stays", "program", 400, 10_113, "account requires a stream config to have max bytes set"],
  ["stays", "program", 412, 10_185, "JetStream minimum api level required"],
] as const;

test.each(rows)("%s, up to the %s: %i, %i, %s", (outlook, fault, code, err_code, description) => {
  const expected = { isTransient: outlook === "passes", fault };
  const answer = { code, err_code, description };
  expect(classifyReply(answer)).toMatchObject(expected);
  const thrown = new JetStreamApiError(answer);
  expect(classifyError(thrown)).toMatchObject(expected);
  expect(classifyError(new UsageError("it cannot be made", { cause: thrown }))).toMatchObject(
    expected,
  );
});

test("a missing permission stays until somebody allows it", () => {
  const cause = new errors.PermissionViolationError("no", "publish", "a");
  expect(classifyError(cause)).toMatchObject({ isTransient: false, fault: "server" });
  expect(explain("a is not sent", cause)).toBe(
    "a is not sent: no; allow it in the user's permissions",
  );
});

test.each([
  [true, "Authorization Violation"],
  [true, "Account Authentication Expired"],
  [false, "Authentication Timeout"],
])("whether the server refuses the user for good: %s, %s", (isFinal, text) => {
  expect(isAuthRejection(new errors.AuthorizationError(text), loadNats())).toBe(isFinal);
});

test("JetStream may start later than its server", () => {
  const cause = new jserrors.JetStreamNotEnabled("jetstream is not enabled");
  expect(classifyError(cause).isTransient).toBe(true);
  expect(explain("there is no stream", cause)).toMatch(/ not enabled; start the server with -js/);
  const silence = new errors.RequestError("none", { cause: new errors.NoRespondersError("$JS") });
  expect(explain("there is no stream", silence)).toMatch(/: none; start the server with -js/);
});

test("what no server has said passes, unless this end was used wrongly", () => {
  expect(classifyError(new errors.TimeoutError()).isTransient).toBe(true);
  expect(
    classifyError(new TransportError("lost", { cause: new Error("ECONNRESET") })).isTransient,
  ).toBe(true);
  expect(classifyError(undefined).isTransient).toBe(true);
  expect(
    classifyError(new UsageError("no package", { cause: new Error("not found") })),
  ).toMatchObject({
    isTransient: false,
    fault: "program",
  });
});

test("an answer is recognised by its number", () => {
  const cause = new JetStreamApiError({ code: 404, err_code: streamNotFound, description: "" });
  expect(isServerError(cause, streamNotFound)).toBe(true);
  expect(isServerError(new Error("no"), streamNotFound)).toBe(false);
  expect(isServerError(undefined, streamNotFound)).toBe(false);
});
