/** Says when the page does not show the whole, current truth. */
import { type Signal, signal } from "@preact/signals";
import type { ComponentChildren, VNode } from "preact";
import type { RecorderStatus } from "../../src/server/console/api.ts";
import {
  formatBytes,
  formatClock,
  formatCount,
  withLocalTimes,
} from "../../src/server/console/format.ts";
import { connection, queryError } from "./client.ts";
import { useDemoCaption } from "./demo-caption.ts";
import { dismiss, isDismissed } from "./dismissed.ts";
import { Icon, type IconName } from "./icon.tsx";
import { status } from "./network.ts";
import { dismissOutcome, noticedOutcomes } from "./outcomes.tsx";
import { shownPage } from "./selection.ts";
import { TokenForm } from "./welcome.tsx";

/** Why the user's last action failed. */
export const actionError: Signal<string | undefined> = signal(undefined);

/** What the last download lacks. */
export const actionNote: Signal<{ name: string; notes: readonly string[] } | undefined> =
  signal(undefined);

export function Notices(): VNode {
  const current = status.value;
  const run = current?.runId ?? "";
  const losses = `${run} ${current?.lostCount}`;
  const isOpen = connection.value === "open";
  const caption = useDemoCaption();
  // Each page has faults of its own to explain.
  const captionKind = `demo-${shownPage.value}` as const;
  return (
    <section class="notices" aria-label="Notices">
      {isOpen && caption !== undefined && !isDismissed(captionKind, run) && (
        <Notice
          isCalm
          title="This demo stages faults."
          action={<Dismiss onClick={() => dismiss(captionKind, run)} />}
        >
          {caption}
        </Notice>
      )}
      {current && connection.value === "lost" && (
        <Notice isWrong title="The connection to the console is lost.">
          This is the network as of {formatClock(current.nowMs)}. The page reconnects by itself.
        </Notice>
      )}
      {current && connection.value === "refused" && (
        <Notice isWrong title="The console has restarted with a new token." action={<TokenForm />}>
          Paste the URL that it printed. Your view stays.
        </Notice>
      )}
      <OutcomeNotices />
      {isOpen &&
        current?.troubles.map((trouble) => (
          <Notice key={trouble} isWrong title="A transport is failing.">
            {trouble}
          </Notice>
        ))}
      {isOpen && queryError.value !== undefined && (
        <Notice isWrong title="Part of this page is out of date.">
          {queryError.value}
        </Notice>
      )}
      {actionError.value !== undefined && (
        <Notice
          isWrong
          title={actionError.value}
          action={<Dismiss onClick={() => (actionError.value = undefined)} />}
        />
      )}
      {actionNote.value !== undefined && (
        <Notice
          title={`Saved ${actionNote.value.name}.`}
          action={<Dismiss onClick={() => (actionNote.value = undefined)} />}
        >
          {actionNote.value.notes.join(" ")}
        </Notice>
      )}
      {isOpen && current?.recorder && <RecorderNotice {...current.recorder} />}
      {isOpen && current?.loadedShare !== undefined && (
        <Notice
          isCalm
          title="The recording is loading."
          action={<progress aria-label="Loaded" value={current.loadedShare} />}
        >
          {Math.floor(100 * current.loadedShare)} %
        </Notice>
      )}
      {isOpen && (
        <FileNotice kind="file" title="The recording is incomplete." text={current?.fileProblem} />
      )}
      {isOpen && <FileNotice kind="clock" title="The clock changed." text={current?.clockNote} />}
      {isOpen && current && current.lostCount > 0 && !isDismissed("lost", losses) && (
        <Notice
          title={`${formatCount(current.lostCount, "message")} did not reach the ${current.isRecording ? "recorder" : "console"}.`}
          action={<Dismiss onClick={() => dismiss("lost", losses)} />}
        >
          Plots and lists lack them. Other programs may have received them.
        </Notice>
      )}
      {isOpen && current && current.thinning.length > 0 && !isDismissed("thinning", run) && (
        <Notice
          isCalm
          title="Data is thinned out."
          action={<Dismiss onClick={() => dismiss("thinning", run)} />}
        >
          <span class="roomy">
            {current.thinning.join(" ")}
            {current.isRecording &&
              " Downloads have everything. --from and --to open a part in full detail."}
          </span>
        </Notice>
      )}
    </section>
  );
}

function OutcomeNotices(): VNode {
  return (
    <div class="outcome-notices">
      {noticedOutcomes().map((outcome) => (
        <Notice
          key={outcome}
          isWrong
          title={`${outcome.action.title} (${formatClock(outcome.timeMs)}).`}
          action={<Dismiss onClick={() => dismissOutcome(outcome)} />}
        >
          {outcome.text}
        </Notice>
      ))}
    </div>
  );
}

interface FileNoticeProps {
  readonly kind: "file" | "clock";
  readonly title: string;
  readonly text: string | undefined;
}

function FileNotice({ kind, title, text }: FileNoticeProps): VNode | null {
  const state = `${status.value?.runId} ${text}`;
  if (text === undefined || isDismissed(kind, state)) return null;
  return (
    <Notice title={title} action={<Dismiss onClick={() => dismiss(kind, state)} />}>
      {withLocalTimes(text)}
    </Notice>
  );
}

function RecorderNotice({ path, byteCount, isRunning, error }: RecorderStatus): VNode | null {
  const file = (
    <>
      {formatBytes(byteCount)} in <code>{path}</code>
    </>
  );
  if (isRunning) {
    return (
      <Notice icon="record" title="Recording.">
        {file}
      </Notice>
    );
  }
  if (isDismissed("recorder", path)) return null;
  const action = <Dismiss onClick={() => dismiss("recorder", path)} />;
  return error === undefined ? (
    <Notice icon="ok" title="The recording is saved." action={action}>
      {file}
    </Notice>
  ) : (
    <Notice isWrong title={`The recording has stopped: ${error}.`} action={action}>
      {file}
    </Notice>
  );
}

interface NoticeProps {
  readonly icon?: IconName;
  readonly title: string;
  readonly isWrong?: boolean;
  /** For the normal course of things. */
  readonly isCalm?: boolean;
  readonly action?: VNode;
  readonly children?: ComponentChildren;
}

function Notice({
  title,
  icon = "info",
  isWrong = false,
  isCalm,
  action,
  children,
}: NoticeProps): VNode {
  // The counts in the other notices change too often to be read aloud.
  return (
    <div
      class={`notice row ${isWrong ? "is-wrong" : isCalm ? "is-calm" : ""}`}
      role={isWrong ? "alert" : "note"}
    >
      <Icon name={isWrong ? "warning" : icon} />
      <p>
        <b>{title}</b> {children}
      </p>
      {action}
    </div>
  );
}

function Dismiss({ onClick }: { readonly onClick: () => void }): VNode {
  return (
    <button type="button" class="link" onClick={onClick}>
      Dismiss
    </button>
  );
}
