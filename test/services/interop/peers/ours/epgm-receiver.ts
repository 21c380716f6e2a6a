/** Prints the messages that arrive by EPGM. */
import { readParts } from "../../epgm/message.ts";
import { openNode, readSettings, sayFailure } from "./epgm-settings.ts";
import { commandsOf, say } from "./exchange.ts";

const settings = readSettings();
const node = await openNode(settings);
const joining = node.join(settings.group, {
  message: (parts) => {
    try {
      say("arrived", { ...readParts(parts) });
    } catch (error) {
      // Any error here fails the case.
      say("damaged", { message: String(error) });
    }
  },
  gap: ({ reason, packetCount }) => say("gap", { reason, packetCount }),
  finished: () => say("finished"),
  failed: sayFailure,
});
// The error ends the program. Its text is printed first, because only the end of standard error is
// kept, which is the stack.
joining.catch(sayFailure);
await joining;
say("listening");
// A receiver gets no commands, so the next event is the end of its input.
await commandsOf().next();
await node.close();
