/** The instance id that a ganglion sends to plexo peers in the handshake: `<plexus>.<ganglion>`. */

export interface InstanceIds {
  /** The outermost plexus that contains the ganglion; undefined if there is none. */
  readonly nodeId: string | undefined;
  readonly ganglionId: string;
}

export function formatInstanceId({ nodeId, ganglionId }: InstanceIds): string {
  return `${nodeId ?? ""}.${ganglionId}`;
}

/** Returns undefined if the text does not have this format. */
export function parseInstanceId(text: string): InstanceIds | undefined {
  const [nodeId, ganglionId] = text.split(".");
  return ganglionId === undefined ? undefined : { nodeId: nodeId || undefined, ganglionId };
}
