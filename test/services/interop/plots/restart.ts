/** Plots in which one end is killed and started again, while the other one keeps running. */
import { checkSame } from "../check-same.ts";
import { Encounter, nodeIdUsual, otherAct, type Setting, takesPart } from "../encounter.ts";
import { foosOf } from "../foos.ts";
import type { Act } from "../peer.ts";
import type { Program } from "../program.ts";
import { checkIncidents, converse, joined, messageCount } from "./conversation.ts";
import type { Plot } from "./plot.ts";

export const senderKilled: Plot = plotOf("sender");
export const responderKilled: Plot = plotOf("responder");

function plotOf(mortal: Act): Plot {
  return {
    column: "restart",
    what: `the ${mortal} is killed and started again: messages flow again by themselves`,
    suits: (setting) =>
      setting.form === "json" &&
      setting.sender !== setting.responder &&
      // Foreign peers are tested with each other only over pub/sub, where their programs can do this.
      (setting.transport === "pubsub" || takesPart("ours", setting)),
    play: (setting) => twoLives(setting, mortal),
  };
}

async function twoLives(setting: Setting, mortal: Act): Promise<void> {
  await using encounter = await Encounter.open(setting);
  const survivor = await encounter.start(otherAct(mortal));
  const foos = foosOf(setting.form, 2 * messageCount);
  for (const life of [1, 2]) {
    const nodeId = mortal === "responder" ? `life-${life}` : nodeIdUsual;
    const brief = await encounter.start(mortal, { nodeId });
    const half = foos.slice((life - 1) * messageCount, life * messageCount);
    const [sender, responder] = mortal === "sender" ? [brief, survivor] : [survivor, brief];
    if (setting.transport === "pubsub") await joined(setting, sender, nodeId);
    if (setting.transport === "pubsub" && life === 2 && sender === survivor)
      forgetLostProbes(sender);
    await converse(sender, responder, half, nodeId);
    checkIncidents(setting, { [mortal]: brief });
    checkIncidents(setting, { [otherAct(mortal)]: survivor });
    await brief.kill();
  }
  await survivor.finish();
  checkSame("what the survivor got in all", [survivor.values.length], [foos.length]);
  checkIncidents(setting, { [otherAct(mortal)]: survivor });
}

/**
 * A sender that has not yet noticed the kill sends its probes to the dead subscriber, and rightly
 * reports them as dropped. It has sent nothing else since its incidents were last checked.
 */
function forgetLostProbes({ incidents }: Program): void {
  const others = incidents.filter(({ reason }) => reason !== "closed" && reason !== "unconfirmed");
  incidents.splice(0, incidents.length, ...others);
}
