/** Makes the server's port reachable from outside its network namespace, as a socket file. */
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";

createServer((socket) => {
  pipeline(socket, connect(5590, "127.0.0.1"), socket, () => {});
}).listen("serve.sock");
