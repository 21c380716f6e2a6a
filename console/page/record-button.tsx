/** Starts and stops the server's recording. The server has the state, so it survives a reload. */
import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import { command } from "./client.ts";
import { failureReasonOf } from "./failure-reason.ts";
import { Icon } from "./icon.tsx";
import { status } from "./network.ts";
import { actionError } from "./notices.tsx";

export function RecordButton(): VNode | null {
  const isPending = useRef(false);
  if (status.value === undefined || status.value.isRecording) return null;
  const { recorder, recordRefusal } = status.value;
  if (recordRefusal !== undefined) return null;
  const isRunning = recorder?.isRunning === true;
  const toggle = async (): Promise<void> => {
    if (isPending.current) return;
    isPending.current = true;
    actionError.value = undefined;
    try {
      const next = await command(isRunning ? "stopRecording" : "startRecording", {});
      if (status.value) status.value = { ...status.value, recorder: next };
    } catch (error) {
      const reason = failureReasonOf(error);
      actionError.value = reason.startsWith("cannot ")
        ? `C${reason.slice(1)}`
        : `Cannot ${isRunning ? "stop recording" : "record"}: ${reason}`;
    }
    isPending.current = false;
  };
  const purpose = "Record the whole network into a file on the console's machine";
  return (
    <button
      type="button"
      id="record"
      class="button"
      data-running={isRunning}
      aria-label={isRunning ? "Stop recording" : "Record"}
      title={isRunning ? recorder.path : purpose}
      onClick={() => void toggle()}
    >
      <Icon name={isRunning ? "stop" : "record"} />
      <span class="roomy">{isRunning ? "Stop recording" : "Record"}</span>
    </button>
  );
}
