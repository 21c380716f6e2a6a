/** The topic under which plexuses describe themselves. It has control messages only. */
export const networkTopic = "$plexo.Network.json";
