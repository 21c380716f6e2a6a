/** Sends a relay's command. Its position is always the state that the device has reported. */
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { OverviewRow, SwitchCommand } from "../../../src/server/console/api.ts";
import { command as call, hurry } from "../client.ts";
import { dismissOutcome, RowOutcome, useAttempts, warningOf } from "../outcomes.tsx";
import { comparedText } from "../view.ts";

interface Props {
  readonly row: OverviewRow;
  readonly command: SwitchCommand;
  readonly label: string;
}

/** The device reports a moment after the command, usually well before the next regular query. */
const reportDelaysMs = [0, 150, 400];

export function Switch({ row, command, label }: Props): VNode {
  const { isBusy, outcome, run } = useAttempts();
  /** The position that the user has asked for, until the device reports it. */
  const [wanted, setWanted] = useState<boolean | undefined>(undefined);
  const reported = row.stale === undefined ? row.isOn : undefined;
  const isConfirmed = wanted !== undefined && wanted === reported;
  useEffect(() => {
    if (!isConfirmed || isBusy) return;
    setWanted(undefined);
    // A warning doubts the delivery, which the device has now confirmed.
    if (outcome?.kind === "warning") dismissOutcome(outcome);
  }, [isConfirmed, isBusy]);
  const send = async (isOn: boolean): Promise<void> => {
    const json = JSON.stringify({ ...command.target, [row.field]: isOn });
    const action = {
      control: `switch ${comparedText(row)}`,
      title: `Switch ${label} ${isOn ? "on" : "off"}`,
      doubt: "The device may or may not have switched.",
    };
    setWanted(isOn);
    await run(action, async () => {
      const sent = await call("send", { topic: command.topic, json }).catch((error: unknown) => {
        setWanted(undefined);
        throw error;
      });
      return warningOf("Sent", sent.warnings);
    });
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
      {wanted !== undefined && !isConfirmed && (
        <p class="tile-warning" role="status">
          {isBusy
            ? "sending…"
            : `asked to switch ${wanted ? "on" : "off"}; the device has not confirmed it`}
        </p>
      )}
      <RowOutcome outcome={outcome} />
    </>
  );
}
