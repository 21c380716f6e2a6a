import type { VNode } from "preact";
import { CopyButton } from "../controls.tsx";

/** A block of code with a heading and a button that copies it. */
export function Listing({ title, text }: { readonly title: string; readonly text: string }): VNode {
  return (
    <div class="titled-listing" role="group" aria-label={title}>
      <div class="row">
        <h2>{title}</h2>
        <CopyButton text={text} class="link small push" />
      </div>
      <pre class="listing">{text}</pre>
    </div>
  );
}
