/**
 * False in a bundle for browsers, which has no NATS, no MQTT and no WebSocket server: the `browser` field
 * of package.json removes them, and replaces this constant (see `plexus/on-demand/`). The bundler then
 * drops the code behind it.
 *
 * A check of it must never change behaviour. Use it only for code that is reached through `@internal`
 * members of those transports, of stores or of the tools for Node, and not for anything that a custom
 * transport or a peer can cause. The one exception is `Attachment.requests`, which a page reports as ignored.
 */
export const hasNodeTransports: boolean = true;
