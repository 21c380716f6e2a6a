import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { afterEach, beforeEach, describe, expect, type MockInstance, test, vi } from "vitest";
import { ClosedError, CodecError } from "../util/errors.ts";
import { dropIncident, failureIncident, type Incident, withSimilarTopic } from "./incident.ts";

const incident: Incident = {
  kind: "dropped",
  reason: "unclaimed",
  message: "a message was dropped",
  topic: "dev.X.json",
  ganglion: "test",
};

describe("the message of an incident", () => {
  test("contains the reason and number of dropped messages, and the cause if there is one", () => {
    const cause = new CodecError("no JSON at 1:7");
    expect(dropIncident("queue-full", 1, undefined)).toEqual({
      kind: "dropped",
      reason: "queue-full",
      count: 1,
      message: "a message was dropped: queue-full",
    });
    expect(dropIncident("queue-full", 3, undefined).message).toBe(
      "3 messages were dropped: queue-full",
    );
    expect(dropIncident("undecodable", 1, cause)).toEqual({
      kind: "dropped",
      reason: "undecodable",
      count: 1,
      message: "a message was dropped as undecodable: no JSON at 1:7",
      cause,
    });
  });

  test("explains a reason without a cause if its name is not clear", () => {
    expect(dropIncident("unclaimed", 1, undefined)).toEqual({
      kind: "dropped",
      reason: "unclaimed",
      count: 1,
      message: "a message was dropped as unclaimed: nobody here reacts to this topic",
    });
    const cause = new ClosedError("the server has gone");
    expect(dropIncident("closed", 2, cause).message).toBe(
      "2 messages were dropped as closed: the server has gone",
    );
  });

  test("contains the cause of a failure, even if that is not an error", () => {
    const cause = new Error("out of hops");
    expect(failureIncident("reactant-failed", "a reactant failed", cause)).toEqual({
      kind: "reactant-failed",
      message: "a reactant failed: out of hops",
      cause,
    });
    expect(failureIncident("reactant-failed", "a reactant failed", undefined)).toEqual({
      kind: "reactant-failed",
      message: "a reactant failed: undefined was thrown, which is not an Error",
      cause: undefined,
    });
  });
});

describe("an incident about a topic that nobody asks for", () => {
  const unclaimed: Incident = { ...dropIncident("unclaimed", 1, undefined), topic: "dev.X.json" };

  test("names the one that is probably meant", () => {
    const { message } = withSimilarTopic(unclaimed, () => ["dev.Y.json", "dev.X.cbor"]);
    expect(message).toMatch(
      /nobody here reacts to this topic, but for dev\.X\.cbor, with another codec$/,
    );
    const twin = withSimilarTopic({ ...unclaimed, topic: "o\u0308.json" }, () => ["\u00f6.json"]);
    expect(twin.message).toMatch(/but for \u00f6\.json, which looks the same .*normalize\(\)/);
  });

  test("stays as it is if there is none, and so does any other incident", () => {
    expect(withSimilarTopic(unclaimed, () => ["dev.Y.json"])).toBe(unclaimed);
    const late: Incident = { ...dropIncident("late", 1, undefined), topic: "dev.X.json" };
    expect(withSimilarTopic(late, () => ["dev.X.cbor"])).toBe(late);
  });
});

describe("an incident without a listener", () => {
  let warnings: MockInstance<typeof process.emitWarning>;
  let reportUnheard: (incident: Incident) => void;

  beforeEach(async () => {
    vi.useFakeTimers({ toFake: ["performance"] });
    // The limit is one for all that have a module in common: each test has its own.
    vi.resetModules();
    ({ reportUnhandled: reportUnheard } = await import("./incident.ts"));
    warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  });
  afterEach(() => {
    warnings.mockRestore();
    vi.useRealTimers();
  });

  test("becomes a process warning with the event, its cause and its place, each once", () => {
    const where = { topic: "dev.X.json", ganglion: "test" };
    reportUnheard({ ...dropIncident("undecodable", 1, new Error("no JSON")), ...where });
    vi.advanceTimersByTime(1_000);
    reportUnheard({
      ...dropIncident("unsendable", 1, new Error("dev.X.json is too long")),
      ...where,
    });
    vi.advanceTimersByTime(1_000);
    reportUnheard({
      ...dropIncident("duplicate", 1, undefined),
      ...where,
      remote: "10.0.0.7:5580",
    });
    expect(warnings.mock.calls).toEqual(
      [
        "a message was dropped as undecodable: no JSON (dev.X.json, test)",
        "a message was dropped as unsendable: dev.X.json is too long (test)",
        "a message was dropped: duplicate (dev.X.json, test, from 10.0.0.7:5580)",
      ].map((text) => [text, { type: "PlexoIncident", code: "dropped" }]),
    );
  });

  test("has its kind and code as the code of its warning", () => {
    reportUnheard(failureIncident("connection-failed", "no peer", undefined, "cannot-connect"));
    expect(warnings.mock.calls[0][1]).toMatchObject({ code: "connection-failed cannot-connect" });
  });

  test("has the line of the program where a reactant failed below its warning", () => {
    reportUnheard(failureIncident("reactant-failed", "a reactant failed", new Error("no tank")));
    expect(warnings).toHaveBeenCalledWith("a reactant failed: no tank", {
      type: "PlexoIncident",
      code: "reactant-failed",
      detail: expect.stringMatching(/^ +at .*incident\.test\.ts:\d+/),
    });
  });

  test("is shown at once if it differs from those before, and once if only a number does", () => {
    const report = (message: string, topic: string): void => {
      const failure = failureIncident("reactant-failed", "a reactant failed", new Error(message));
      reportUnheard({ ...failure, topic });
    };
    reportUnheard(incident);
    report("no tank 1", "dev.X1.json");
    report("no tank 2", "dev.X1.json");
    report("no hops", "dev.X1.json");
    report("no tank 1", "dev.X2.json");
    expect(warnings.mock.calls.map(([text]) => text)).toEqual([
      "a message was dropped (dev.X.json, test)",
      "a reactant failed: no tank 1 (dev.X1.json)",
      "a reactant failed: no hops (dev.X1.json) (and 1 more since the last warning)",
      "a reactant failed: no tank 1 (dev.X2.json)",
    ]);
  });

  test("is shown at once for a hundred topics, because a peer can make up any number", () => {
    for (let index = 0; index < 1_000; index++) {
      reportUnheard({ ...incident, topic: `dev.X${index}.json` });
    }
    expect(warnings).toHaveBeenCalledTimes(100);
  });

  test("that repeats becomes a warning at most once a second, and the next one counts the omitted ones", () => {
    for (let times = 0; times < 5; times++) reportUnheard(incident);
    expect(warnings).toHaveBeenCalledTimes(1);
    vi.advanceTimersByTime(999);
    reportUnheard(incident);
    expect(warnings).toHaveBeenCalledTimes(1);
    vi.advanceTimersByTime(1);
    reportUnheard(incident);
    expect(warnings).toHaveBeenCalledTimes(2);
    expect(warnings.mock.lastCall?.[0]).toMatch(/\(and 5 more since the last warning\)$/);
  });

  test("always goes to the diagnostics channel instead if that has a subscriber", () => {
    const got: unknown[] = [];
    const listener = (message: unknown): void => void got.push(message);
    subscribe("plexo:incident", listener);
    reportUnheard(incident);
    reportUnheard(incident);
    unsubscribe("plexo:incident", listener);
    expect(got).toEqual([incident, incident]);
    expect(warnings).not.toHaveBeenCalled();
  });

  test("has no characters in its warning that could forge or reverse a line", () => {
    reportUnheard(dropIncident("malformed", 1, new Error("a\u202eb\nc\u001b[2J")));
    expect(warnings.mock.calls[0]?.[0]).toBe(
      "a message was dropped as malformed: a\\u202eb\\u000ac\\u001b[2J",
    );
  });
});
