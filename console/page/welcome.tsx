/** What the page shows before there is a type to show. */
import type { VNode } from "preact";
import { useId, useState } from "preact/hooks";
import { connection, logIn } from "./client.ts";
import { CopyButton } from "./controls.tsx";
import { Icon } from "./icon.tsx";
import { status } from "./network.ts";
import { headerTextOf, token } from "./token.ts";

const programFor = (url: string): string => `import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";
const codec = jsonCodec(z.object({ celsius: z.number().meta({ unit: "°C" }) }));
const Temperature = new Neuron("Temperature", "dev.hello", codec);
const url = process.argv[2] ?? ${JSON.stringify(url)};
const plexus = await Plexus.open(url);
setInterval(() => plexus.transmit(Temperature, { celsius: 20 + Math.random() }), 200);
`;

export function EmptyNetwork(): VNode {
  if (status.value?.loadedShare !== undefined) return <h1 class="unseen">Loading</h1>;
  if (status.value?.isRecording) {
    return (
      <div class="intro">
        <Icon name="file" />
        <h1>This recording has no messages</h1>
      </div>
    );
  }
  const program = programFor(status.value?.urls?.[0] ?? "multicast://");
  return (
    <div class="intro">
      <Icon name="plot" />
      <h1>Waiting for the first message</h1>
      <p>
        No program has announced a type yet. Save these eight lines as <code>hello.mjs</code> and
        run <code>node hello.mjs</code>. Its plot appears here by itself.
      </p>
      <pre class="listing">{program}</pre>
      <div class="row">
        <CopyButton text={program} />
        <span class="faint small">
          It has the console's URL. For a pair or pub/sub, give it that of the other end:{" "}
          <code>node hello.mjs URL</code>
        </span>
      </div>
    </div>
  );
}

export function NoAccess(): VNode {
  if (connection.value === "refused") {
    return (
      <div class="intro">
        <Icon name="lock" />
        <h1>{token.value === undefined ? "This page needs a token" : "This token is not valid"}</h1>
        <p>
          The token keeps others out of your network. Open the URL that <code>plexo console</code>{" "}
          or <code>plexo serve</code> has printed, or paste the content of its token file here.
        </p>
        <TokenForm />
      </div>
    );
  }
  if (connection.value === "lost") {
    return (
      <div class="intro">
        <Icon name="warning" />
        <h1>The console does not respond</h1>
        <p>
          Check that <code>plexo console</code> or <code>plexo serve</code> is running. The page
          reconnects by itself.
        </p>
      </div>
    );
  }
  return <h1 class="unseen">Connecting</h1>;
}

export function TokenForm(): VNode {
  const [text, setText] = useState("");
  const [problem, setProblem] = useState<string | undefined>(undefined);
  const problemId = useId();
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const inUrl = new URLSearchParams(/token=[^&\s]+/.exec(text)?.[0]).get("token");
    setProblem(undefined);
    setProblem(await logIn(headerTextOf(inUrl ?? text.trim())));
  };
  return (
    <form class="token row" onSubmit={(event) => void submit(event)}>
      <span class="box row">
        <input
          aria-label="URL or token"
          placeholder="URL or token"
          autocomplete="off"
          required
          aria-invalid={problem !== undefined}
          aria-describedby={problemId}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </span>
      <button type="submit" class="button go">
        Connect
      </button>
      {problem !== undefined && (
        <p id={problemId} role="alert">
          {problem}
        </p>
      )}
    </form>
  );
}
