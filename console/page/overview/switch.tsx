/** Sends a relay's command. Its position is always the state that the device has reported. */
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { OverviewRow, SwitchCommand } from "../../../src/server/console/api.ts";
import { command as call, hurry } from "../client.ts";

interface Props {
  readonly row: OverviewRow;
  readonly command: SwitchCommand;
  readonly label: string;
}

/** The device reports a moment after the command, usually well before the next regular query. */
const reportDelaysMs = [0, 150, 400];

export function Switch({ row, command, label }: Props): VNode {
  const [attempt, setAttempt] = useState<{ isOn: boolean; outcome: string } | undefined>(undefined);
  const reported = row.stale === undefined ? row.isOn : undefined;
  const isPending = attempt !== undefined && attempt.isOn !== reported;
  useEffect(() => {
    if (!isPending) setAttempt(undefined);
  }, [isPending, attempt]);
  const send = async (isOn: boolean): Promise<void> => {
    const json = JSON.stringify({ ...command.target, [row.field]: isOn });
    const sending = { isOn, outcome: "sending…" };
    setAttempt(sending);
    const outcome = await call("send", { topic: command.topic, json }).then(
      () => `asked to switch ${isOn ? "on" : "off"}; the device has not confirmed it`,
      (error: unknown) => (error instanceof Error ? error.message : String(error)),
    );
    setAttempt((latest) => (latest === sending ? { isOn, outcome } : latest));
    for (const delayMs of reportDelaysMs) setTimeout(() => hurry("overview"), delayMs);
  };
  return (
    <>
      {reported === undefined ? (
        // Without a known state, a toggle could reach only one of the two.
        <span class="choice" role="group" aria-label={`Switch ${label}`}>
          <button type="button" onClick={() => void send(false)}>
            Off
          </button>
          <button type="button" onClick={() => void send(true)}>
            On
          </button>
        </span>
      ) : (
        <button
          type="button"
          class="relay-switch"
          role="switch"
          aria-label={label}
          aria-checked={reported}
          onClick={() => void send(!reported)}
        />
      )}
      {isPending && (
        <p class="tile-warning" role="status">
          {attempt.outcome}
        </p>
      )}
    </>
  );
}
