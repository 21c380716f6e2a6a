/** Says when the page does not show the whole, current truth. */
import { type Signal, signal } from "@preact/signals";
import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";
import { connection, queryError } from "./client.ts";
import { formatClock, formatCount } from "./format.ts";
import { Icon } from "./icon.tsx";
import { status } from "./network.ts";
import { TokenForm } from "./welcome.tsx";

/** Why the user's last action failed. */
export const actionError: Signal<string | undefined> = signal(undefined);

export function Notices(): VNode {
  const [seenLostCount, setSeenLostCount] = useState(0);
  const current = status.value;
  const isOpen = connection.value === "open";
  return (
    <section class="notices" aria-label="Notices">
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
      {isOpen && current && current.lostCount > 0 && current.lostCount !== seenLostCount && (
        <Notice
          title={`${formatCount(current.lostCount, "message")} did not reach the console.`}
          action={<Dismiss onClick={() => setSeenLostCount(current.lostCount)} />}
        >
          Plots and lists lack them. Other programs may have received them.
        </Notice>
      )}
      {isOpen && current && current.thinning.length > 0 && (
        <Notice title="Data is thinned out.">{current.thinning.join(" ")}</Notice>
      )}
    </section>
  );
}

interface NoticeProps {
  readonly title: string;
  readonly isWrong?: boolean;
  readonly action?: VNode;
  readonly children?: ComponentChildren;
}

function Notice({ title, isWrong = false, action, children }: NoticeProps): VNode {
  // The counts in the other notices change too often to be read aloud.
  return (
    <div class={`notice row ${isWrong ? "is-wrong" : ""}`} role={isWrong ? "alert" : "note"}>
      <Icon name={isWrong ? "warning" : "info"} />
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
