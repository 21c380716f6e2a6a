import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ClosedError, TransportError } from "../../util/errors.ts";
import { type Dialer, RetryLoop } from "./retry-loop.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Its attempts fail with these messages, and then succeed. */
function dialerFailingWith(...messages: string[]) {
  const reports: [message: string, isRepeat: boolean][] = [];
  const dialer: Dialer = {
    connect: async () => {
      const message = messages.shift();
      if (message !== undefined) throw new TransportError(message);
    },
    explain: (cause) => {
      const error = cause as TransportError;
      return { error, isRefused: error.message === "refused" };
    },
    report: ({ message }, isRepeat) => reports.push([message, isRepeat]),
  };
  return { dialer, reports, messages };
}

test("without waitForServer, the first failure is final", async () => {
  const { dialer, reports } = dialerFailingWith("down");
  await expect(new RetryLoop({ waitForServer: false }).connect(dialer)).rejects.toThrow("down");
  expect(reports).toEqual([]);
});

test("with waitForServer, it reports each failure and retries until a refusal", async () => {
  const { dialer, reports } = dialerFailingWith("down", "down", "slow", "refused");
  const outcome = new RetryLoop({ waitForServer: true }).connect(dialer).catch((error) => error);
  await vi.runAllTimersAsync();
  expect(await outcome).toMatchObject({ message: "refused" });
  expect(reports).toEqual([
    ["down", false],
    ["down", true],
    ["slow", false],
  ]);
});

test("a reconnect starts after its delay, and retries even after a refusal", async () => {
  const { dialer, reports } = dialerFailingWith("refused", "down");
  const reconnected = new RetryLoop({ waitForServer: false }).reconnect(dialer, 500);
  await vi.advanceTimersByTimeAsync(499);
  expect(reports).toEqual([]);
  await vi.runAllTimersAsync();
  await reconnected;
  expect(reports).toEqual([
    ["refused", false],
    ["down", false],
  ]);
});

test("stop ends the pause, and leaves no timer and no further attempt", async () => {
  const { dialer, messages } = dialerFailingWith("down", "untried");
  const loop = new RetryLoop({ waitForServer: true });
  const connected = loop.connect(dialer);
  await vi.advanceTimersByTimeAsync(1);
  loop.stop();
  await expect(connected).rejects.toThrow(ClosedError);
  await loop.reconnect(dialer, 500);
  expect(messages).toEqual(["untried"]);
  expect(vi.getTimerCount()).toBe(0);
});
