/** The help texts that follow the list of options in `plexo help` and `plexo help COMMAND`. */

import { openable } from "../plexus/openable.ts";
import { durationHelp } from "./duration.ts";
import { lineBytesMax } from "./input/lines.ts";

const transportHelp = openable.map(({ help }) => help).join("");

const transportsHint = `
"plexo help" lists the transports for --via.`;

export const programHelp: string = `
A topic is namespace.Type.codec, for example dev.brewery.Temperature.json.

Transports for --via, or PLEXO_VIA (URLs separated by spaces or commas):${transportHelp}
  ?curve=FILE                  for pair and pubsub: encrypts, and admits only
                               peers with known keys (see plexo help keygen)

Exit codes:
  0    success
  1    failure: a transport, no receiver in time, an invalid line, lost messages
  2    wrong usage
  130  interrupted by Ctrl-C; other signals give 128 plus their number

PLEXO_DEBUG=1 adds a stack trace to errors.
"plexo help completion" shows how to set up tab completion.

Examples:
  npx plexo echo dev.brewery.Temperature.json
  npx plexo send dev.brewery.Temperature.json "{'tank':'A','celsius':11.4}"
  npx plexo echo dev.brewery.Bottles.json --via "pair://127.0.0.1:5580?bind"
  npx plexo send dev.brewery.Bottles.json 12 --via pair://127.0.0.1:5580`;

export const echoHelp: string = `
Each message is printed as one line, a JSON object with these members in order:
  time      when it arrived: ISO 8601, UTC, with milliseconds
  topic     the message's topic
  id        the sender's id (16 hex digits) and the message's number there, as
            in 9f86d081884c7d65-12; the same on every path, absent if the
            sender gives none
  sentAt    when it was sent, if the sender adds timestamps
  storedAt  when it was stored, if it comes from a NATS stream
  letter    for a dead letter from a stream: its service, cause and sequence
  key       the key of a kept value, if its sender provides it
  stale     for a kept value that is already stale: its reason and since when;
            sender and senderName follow, and isStored if only a server has it
  olderThan with --kept, if another sender has a newer value for the key: the
            id of that sender
  value     the value, with numbers at full precision, or the text
  error     why the payload does not fit its codec; hex follows
  hex       the payload, if its value cannot be shown

echo decodes the codecs json and string_UTF-8; msgpack and cbor if their library
is installed; and protobuf, avro and capnp by each message's own schema. The
first message of a schema waits up to a second for it. In decoded values
dates are ISO 8601 and bytes are base64. Compressed payloads are unpacked up to
1 MiB. Payloads of unknown codecs are printed as value if they are text, or if
they are JSON and the codec's name contains "json".

echo exits with 0 after --count messages, after --for, on Ctrl-C, or at the next
message once its output is closed. With --count, it exits with 1 if the time is
up first, and with 130 on Ctrl-C.

With --kept, echo starts with the last message of each key, like retained
messages. That needs types with the option keep. A pattern finds the types that
plexo ls lists, now or later. With ?stream=NAME in a NATS URL, echo also prints
the values that only the server has; give the full topic if no program uses it.

When a kept value becomes stale or fresh again, or is withdrawn, echo reports
that on standard error. With --events it prints a JSON line instead, which does
not count for --count. That line has time, topic, id, key, stale, sender and
senderName, but no value, and event is "stale", "fresh" or "withdrawn", or
"superseded" if a stale value has ended while a newer one was fresh.
A line with olderThan reports that a value has turned out to be the older one.

Programs do not wait for echo, because "ready" does not count watchers.
plexo send does count echo as a receiver.

If its output is read slowly, senders over a pair slow down, and a publisher
drops what does not fit its queue. With several --via, echo listens on all of
them and forwards nothing between them.
${transportsHint}

${durationHelp}

Examples:
  npx plexo echo "dev.brewery.>" --via pair://127.0.0.1:5580 | jq .value
  npx plexo echo dev.brewery.Temperature.json -n 1 --for 5s
  npx plexo echo "dev.>" --via "pubsub://?peers=127.0.0.1:5570,127.0.0.1:5571"
  npx plexo echo --kept dev.plexo.home.Door.json --for 1s | jq .value
  npx plexo echo --events "dev.plexo.home.>"`;

export const hzHelp: string = `
On a terminal hz shows a table, updated every second. On Ctrl-C it prints the
statistics of the whole run and exits. In a pipe, or with --json, it prints a
line of JSON for each topic, every second and at the end, with these members:
  time               when it was printed: ISO 8601, UTC
  topic              the topic
  seconds            the period that the statistics cover
  messages           how many messages arrived in that period
  messagesPerSecond  bytesPerSecond counts payloads alone; both are absent after
  bytesPerSecond     a single message
  gapMsMin           the shortest and the longest time between one message and
  gapMsMax           the next, in milliseconds

With --once it exits with 1 if no message arrived.
${transportsHint}

${durationHelp}

Examples:
  npx plexo hz "dev.brewery.>"
  npx plexo hz dev.brewery.Temperature.json --once | jq .messagesPerSecond`;

const visibleHelp = `
pyplexo and other clients do not describe themselves, so they are not listed:
npx plexo echo ">" shows their messages.`;

export const lsHelp: string = `
On a terminal it prints a table, with fewer columns if that is narrow. In a
pipe, or with --json, it prints a line with a JSON object for each type, with
these members:
  topic      the topic
  senders    the names of the programs that have sent it
  listeners  the names of the programs that subscribe to it
  perSecond  messages per second, of all senders
  sentCount  how many messages they have sent since each started
  lastSent   when the last one was sent, if that was while ls ran
  schema     what the values look like: notation and text, if a program sends it
  versions   how many different schemas its programs have, if more than one
  kept       for a type with the option keep: hasKeys, keyCount, isDurable, and
             keyField and staleAfterMs if they apply
If messages arrive from a program that does not describe itself, senders is
empty, hasUnknownSender is true, and perSecond is the rate at a listener.
With --watch, each type is printed again when it changes. When no program uses
it any more, a line says so: {"topic":"dev.brewery.Press.json","isGone":true}
${visibleHelp}
${transportsHint}

Examples:
  npx plexo ls
  npx plexo ls "dev.brewery.>" --watch
  npx plexo ls --json | jq "select(.listeners == []) | .topic"`;

export const nodesHelp: string = `
On a terminal it prints a table. In a pipe, or with --json, it prints a line
with a JSON object for each program, and with --watch again when it changes.
When a program has gone, a line says so, with its id: {"id":"…","isGone":true}
${visibleHelp}
${transportsHint}

Examples:
  npx plexo nodes
  npx plexo nodes --json | jq .host`;

export const typesHelp: string = `
The file has a type for each schema, with comments where a schema is imprecise.
A type without a schema has values of type "unknown". Neurons of kept types get
the option keep, or a comment if their key is not one field of the value. Each
request type that has a responder gets a Question.
${visibleHelp}
${transportsHint}

Examples:
  npx plexo types "dev.brewery.>" > types.ts
  npx plexo types --format openapi > openapi.json
  npx plexo types --format json-schema > types.json`;

export const keygenHelp: string = `
With --shared, copy the file to each machine, and set PLEXO_KEY to its path.
mesh:// and multicast:// then reach the other machines that have this key.

Otherwise each program has its own key file. Add one line for each peer, with
the public key that keygen printed for that peer:
  client KEY NAME              may connect to this program; client * admits all
  server KEY HOST:PORT         the key of the server at that address; without an
                               address, of all other servers

Examples:
  npx plexo keygen --shared brewery.key
  npx plexo keygen hub.keys
  npx plexo keygen sensor.keys
  npx plexo echo "dev.>" --via "pair://*:5580?bind&curve=hub.keys"
  npx plexo send dev.Log.string_UTF-8 --via "pair://hub:5580?curve=sensor.keys"

Add the lines in an editor: a key may contain $, !, % and &, which shells
interpret.`;

export const sendHelp: string = `
The topic's codec, its last part, determines what a message looks like:
  json           a JSON text, sent unchanged; blank lines are skipped
  string_UTF-8   text; an empty line sends an empty text
  bytes          hex digits, two per byte; an empty line sends no bytes
  msgpack, cbor  as for json; needs the library of the codec
  protobuf, avro, capnp
                 JSON as echo prints it, encoded by the schema of a subscriber;
                 protobuf and avro need their library
  json_gzip, …   as without _gzip, _brotli or _zstd, and then compressed
Put an argument in double quotes, and one that begins with - after "--". In a
JSON object or array without any ", use ' instead: that works in every shell.
Arguments are checked first: if one is invalid, send exits with 2 and sends
nothing.

Lines are UTF-8, and end in LF or CRLF. An indented JSON value is one message,
also if it is a list; jq -c ".[]" makes one of each item. A line or a value
has at most ${lineBytesMax / 1024 / 1024} MiB. At an invalid line send names it and exits with 1. The
lines before it are sent. For a table from a spreadsheet, saved as CSV,
mlr --icsv --ojsonl cat makes a message of each row.

The first message waits for a receiver, as long as --wait says. Over pub/sub a
receiver is a subscriber that asked for the topic. NATS does not report its
subscribers, so send does not wait there. If the receiver is slow or offline,
later messages wait as long, but at least 10s. The same limit applies at exit to
messages in flight. If messages were lost, send reports how many and exits
with 1.

send checks each message against the schemas that subscribers announce. If a
message violates all of them, send names the field, continues, and exits with 1.
It only warns if a subscriber may accept the message, as one that coerces may.
The message is sent in either case.

With --wait 0 it does not wait for a receiver. If none appears before the end,
send reports that and exits with 1.

Ctrl-C stops reading, and send exits with 130. A second Ctrl-C ends it at once.

With several --via each message is sent on all of them. Messages that others
send on the topic meanwhile are forwarded between them.
${transportsHint}

${durationHelp}

Examples:
  npx plexo send dev.brewery.Temperature.json "{'tank':'A','celsius':11.4}"
  npx plexo send dev.plexo.test.N.json 1 2 3 --via pair://127.0.0.1:5580
  jq -c ".[]" readings.json | npx plexo send dev.brewery.Temperature.json
  node app.js | npx plexo send dev.app.Log.string_UTF-8 --wait 1m`;

export const askHelp: string = `
The request is written like a message of send: JSON if the topic ends in json.
The reply is printed in the same way. If there are several responders, one of
them is asked; with --all, all of them are.

Over NATS, a name that does not end in a codec is a subject: the request is sent
as text to the service that listens there, and its reply is printed as text.
Text that is a JSON object or array with ' for " is sent as JSON.

ask exits with 1 and the reason if the handler fails, or at the timeout.

Examples:
  npx plexo ask dev.brewery.Stock.json "{'tank':'A'}"
  npx plexo ask dev.brewery.Stock.json "{'tank':'A'}" --all --timeout 2s
  npx plexo ask orders.get "{'id':7}" --via nats://127.0.0.1`;

export const answerHelp: string = `
The command runs once for each request, which it reads as one line. Its output
is the reply, written like a message of send. If it exits with a code other
than 0, the requester learns only that it failed; its standard error is printed
here. If the requester stops waiting, the command gets SIGTERM; on Windows it is
killed. On Windows it may also be a .cmd or .bat file.

Ctrl-C stops answer.

Examples:
  npx plexo answer dev.brewery.Stock.json "--" jq -c "{bottles: .tank | length}"
  npx plexo answer dev.Stock.json --answer dev.Level.json -- node count.js`;

export const completionHelp: string = `
The script completes commands, options and known values. Load it in the shell's
startup file:
  bash   in ~/.bashrc                    eval "$(plexo completion bash)"
  zsh    in ~/.zshrc, after compinit     eval "$(plexo completion zsh)"
  fish   in ~/.config/fish/config.fish   plexo completion fish | source

If plexo is installed only in a project, write the script to a file there, load
that file, and define the command beside it:
  npx plexo completion bash > ~/.plexo-completion
  echo 'source ~/.plexo-completion' >> ~/.bashrc
  echo 'plexo() { npx --no plexo "$@"; }' >> ~/.bashrc`;

export const schemaHelp: string = `
With two versions it reports whether they are compatible, and if not, why:
  backward   the newer version reads everything the older one sends
  forward    the older version reads everything the newer one sends
It exits with 1 if the direction given by --need does not hold. A difference
that the schemas cannot decide counts as an obstacle, marked as a doubt. Checks
that are functions, such as refine in zod or narrow in arktype, are not part of
a schema, so they are not compared.

The module is executed, as by import. Only codecs with a schema can be compared,
such as JSON with zod, arktype or a JSON Schema.

Examples:
  npx plexo schema ./dist/types.js
  npx plexo schema ./dist/types.js#Temperature
  npx plexo schema --need backward ./old/types.js#Door ./dist/types.js#Door`;

export const bridgeHelp: string = `
"plexo help" lists the URLs of the transports. The bridge does not decode
messages, so it needs no types. Duplicates and loops are detected by message id.

By default, all topics cross. Beside a URL with a key or a login, an open URL
carries only the topics of --topic, or else plexo.devices.> if it reads devices.
--topic ">" names all topics.

With an MQTT broker, ?devices adds Tasmota, Shelly, iSpindel and the devices
that announce themselves to Home Assistant; ?discover adds only the last. For
your own devices, --routes adds routes to the first MQTT URL. The bridge is then
the sender of the devices' values.

An http:// or https:// URL with ?bind is a gateway for other languages: they
publish, ask and read state there, and Prometheus reads /metrics. Beyond
loopback it needs &tokenFile=FILE.

With --answer, the bridge passes the requests of plain MQTT 5 and NATS clients
to a responder, and returns the reply or an error. It must forward both types.

On a terminal, a status line shows the rates and losses of each transport. On
Ctrl-C or SIGTERM, the bridge sends what is queued for up to two seconds, prints
its totals, and exits with 0.

Examples:
  npx plexo bridge mesh:// nats://127.0.0.1 --topic "dev.brewery.>"
  npx plexo bridge "http://127.0.0.1:8080?bind" mesh://
  npx plexo bridge "mqtt://127.0.0.1?devices" --topic "plexo.devices.>"
  npx plexo bridge mqtt://broker --routes routes.mjs --topic "plexo.devices.>"`;
