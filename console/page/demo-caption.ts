/** The brewery of `npm start` explains its staged faults, and chooses the plot of a URL without a view. Not a public interface. */
import { useEffect } from "preact/hooks";
import { fieldsOf } from "../../src/server/catalog/device-states.ts";
import { useQuery } from "./client.ts";
import { types } from "./network.ts";
import { shownPage } from "./selection.ts";

const topic = "plexo.demo.Caption.json";

/** Returns the caption of the shown page; undefined on any other network. */
export function useDemoCaption(): string | undefined {
  const isDemo = types.value?.some((type) => type.topic === topic) === true;
  const content = useQuery("values", isDemo ? { topic, limit: 1 } : undefined, 1_000)?.entries[0]
    ?.content;
  const { plot, [shownPage.value]: text } = fieldsOf(
    isDemo && content?.kind === "json" ? content.json : "{}",
  );
  useEffect(() => {
    if (!Array.isArray(plot) || shownPage.value !== "overview" || location.hash !== "") return;
    // The URL names the page, so that it still has a view after the user has cleared the selection.
    const first = new URLSearchParams({ page: "overview", span: "1m" });
    for (const row of plot) first.append("plot", JSON.stringify(row));
    location.replace(`#${first.toString()}`);
  }, [Array.isArray(plot)]);
  return typeof text === "string" ? text.slice(0, 500) : undefined;
}
