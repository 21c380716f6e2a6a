/**
 * All programs of a fleet share one thread, so a round trip can take seconds, and a count would be mostly
 * heartbeats and repeats. Here, the protocol's clock advances by at most one step per event-loop tick.
 */

const stepMs = 5;
const stepIntervalMs = 20;

export function slowClock(): Disposable {
  let nowMs = performance.now();
  Object.defineProperty(performance, "now", { value: () => nowMs, configurable: true });
  const timer = setInterval(() => (nowMs += stepMs), stepIntervalMs);
  return {
    [Symbol.dispose]() {
      clearInterval(timer);
      Reflect.deleteProperty(performance, "now");
    },
  };
}
