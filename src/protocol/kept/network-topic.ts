/**
 * The topic under which plexuses describe themselves. It has control messages only.
 *
 * A monitor that lacks a description or a schema repeats its `follow` to that sender alone, or to
 * all if it knows no route to the sender.
 */
export const networkTopic = "$plexo.Network.json";
