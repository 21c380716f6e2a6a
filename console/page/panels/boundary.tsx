/** Keeps the error of one part of the page from breaking the others. */
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useErrorBoundary } from "preact/hooks";

interface BoundaryProps {
  /** What the part shows. It is tried again when this changes. */
  readonly subject?: string;
  readonly children: ComponentChildren;
}

export function Boundary({ subject, children }: BoundaryProps): VNode {
  const caught: readonly [unknown, () => void] = useErrorBoundary();
  const [error, retry] = caught;
  useEffect(() => {
    if (error !== undefined) retry();
  }, [subject]);
  if (error === undefined) return <>{children}</>;
  return (
    <p class="problem" role="alert">
      This part of the page has failed{error instanceof Error && `: ${error.message}`}.{" "}
      <button type="button" class="link" onClick={retry}>
        Try again
      </button>
    </p>
  );
}
