/** Asks before it removes a card's stale values and abandoned fallbacks, and offers to delete the card's settings. */
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { NamedValue, OverviewCard, RowId } from "../../../src/server/console/api.ts";
import { command, hurry } from "../client.ts";
import { OutcomeText, useAttempts } from "../outcomes.tsx";
import { view } from "../view.ts";

interface Props {
  /** As it was when the dialog opened, so that the user confirms a list that does not change. */
  readonly card: OverviewCard;
  readonly onClose: (isRemoved: boolean) => void;
}

export function RemoveDialog({ card: { id, title, removal }, onClose }: Props): VNode {
  const { stale = [], fallbacks = [], settings = [] } = removal ?? {};
  const unused = [...stale, ...fallbacks];
  const [chosen, setChosen] = useState<readonly NamedValue[]>([]);
  const { isBusy, outcome, run, acknowledge } = useAttempts();
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);

  const toggle = (setting: NamedValue): void =>
    setChosen(
      chosen.includes(setting) ? chosen.filter((each) => each !== setting) : [...chosen, setting],
    );
  const remove = async (): Promise<void> => {
    // A disabled button would lose the focus.
    if (isBusy) return;
    const action = {
      control: `remove ${id}`,
      title: `Remove values of ${title || "a card"}`,
      doubt: "The values may not be removed.",
    };
    await run(action, async () => {
      await command("remove", { stale: unused.map(idOf), settings: chosen.map(idOf) });
      untick([...stale, ...chosen]);
      dialog.current?.close("removed");
      return undefined;
    });
    hurry("overview");
  };
  return (
    <dialog
      ref={dialog}
      class="tile remove-dialog"
      aria-labelledby="remove-title"
      onCancel={(event) => isBusy && event.preventDefault()}
      onClose={(event) => {
        acknowledge();
        onClose(event.currentTarget.returnValue === "removed");
      }}
    >
      <h2 id="remove-title">Remove from {title || "this card"}?</h2>
      {stale.length > 0 && (
        <div>
          <h3>Stale values</h3>
          <ul>
            {stale.map((value) => (
              <li key={JSON.stringify(value)}>{value.label}</li>
            ))}
          </ul>
          <p class="faint">Their history stays, and a new reading brings them back.</p>
        </div>
      )}
      {fallbacks.length > 0 && (
        <div>
          <h3>Fail-safes</h3>
          <ul>
            {fallbacks.map(({ key, label, warning }) => (
              <li key={key}>
                {warning === undefined ? label : <strong>{`${label}: ${warning}`}</strong>}
              </li>
            ))}
          </ul>
          <p class="faint">Their controllers are gone. A rest that has begun continues.</p>
        </div>
      )}
      {settings.length > 0 && (
        <div>
          <h3>Settings</h3>
          {settings.map((setting) => (
            <label key={JSON.stringify(setting)} class="row">
              <input
                type="checkbox"
                checked={chosen.includes(setting)}
                onChange={() => toggle(setting)}
              />
              Delete {setting.label}
            </label>
          ))}
          <p class="faint">Programs that use a deleted setting lose it too.</p>
        </div>
      )}
      {outcome && <OutcomeText outcome={outcome} class="wrong-ink" />}
      <div class="row">
        <button
          type="button"
          class="button"
          autofocus
          disabled={isBusy}
          onClick={() => dialog.current?.close()}
        >
          Cancel
        </button>
        <button
          type="button"
          class="button go"
          disabled={unused.length + chosen.length === 0}
          aria-disabled={isBusy}
          onClick={() => void remove()}
        >
          Remove
        </button>
      </div>
    </dialog>
  );
}

function idOf({ topic, key }: RowId): RowId {
  return { topic, key };
}

/** A removed row has no checkbox that could take it out of the plot. */
function untick(removed: readonly RowId[]): void {
  view.ticked.value = view.ticked.value.filter(
    (row) => !removed.some(({ topic, key }) => topic === row.topic && key === row.key),
  );
}
