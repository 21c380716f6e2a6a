/** Shows the neuron of a type, and programs that use it. */
import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import type { TypeDetail } from "../../../src/server/console/api.ts";
import { useQuery } from "../client.ts";
import { status } from "../network.ts";
import { snippetsOf } from "./code/snippets.ts";
import { Listing } from "./listing.tsx";

export function CodeTab({ detail }: { readonly detail: TypeDetail }): VNode | null {
  const module = useQuery("code", { topic: detail.topic }, 3000);
  // An example that followed the live value would clear the user's text selection.
  const example = useRef(detail.example);
  example.current ??= detail.example;
  if (module === undefined) return null;
  const urls = status.value?.urls ?? ["multicast://"];
  const type = example.current === undefined ? detail : { ...detail, example: example.current };
  return (
    <div class="document">
      {snippetsOf(type, module, urls).map(({ title, text }) => (
        <Listing key={title} title={title} text={text} />
      ))}
      <Listing title="types.ts" text={module} />
    </div>
  );
}
