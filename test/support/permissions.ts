/** Logins with the permissions that the table of docs/permissions.md prints, and no others. */
import { readFileSync } from "node:fs";

/** What a program does. Topics and patterns have dots, also for MQTT. */
export interface Roles {
  readonly sends?: readonly string[];
  readonly reads?: readonly string[];
  /** Pairs of a request topic and a reply topic. */
  readonly asks?: readonly (readonly [string, string])[];
  readonly answers?: readonly (readonly [string, string])[];
  readonly stream?: string;
}

export interface Permissions {
  readonly publish: string[];
  readonly subscribe: string[];
}

export const password = "test";

const rows = readFileSync("docs/permissions.md", "utf8")
  .split("\n")
  .filter((line) => line.startsWith("| "))
  .slice(2)
  .map((line) => line.split("|").map((cell) => cell.trim()))
  .map(([, role, action, NATS, MQTT]) => ({ role, action, NATS, MQTT }));

/** By the first cell of a row, the topics for which it applies. */
function topicsByRole({ sends = [], reads = [], asks = [], answers = [], stream }: Roles) {
  const sent = [
    ...sends,
    ...asks.map(([request]) => request),
    ...answers.map(([, reply]) => reply),
  ];
  const read = [
    ...reads,
    ...asks.map(([, reply]) => reply),
    ...answers.map(([request]) => request),
  ];
  const onceIf = (applies: boolean) => (applies ? [""] : []);
  return new Map([
    ["runs", [""]],
    ["sends `TOPIC`", sent],
    ["reads `TOPIC`", read],
    ["asks", onceIf(asks.length > 0)],
    ["answers", onceIf(answers.length > 0)],
    ["uses a stream", onceIf(stream !== undefined)],
    ["sends `TOPIC` to a stream", stream === undefined ? [] : sends],
  ]);
}

export function permissionsOf(broker: "NATS" | "MQTT", roles: Roles): Permissions {
  const permissions: Permissions = { publish: [], subscribe: [] };
  const byRole = topicsByRole(roles);
  for (const row of rows) {
    const topics = byRole.get(row.role);
    if (topics === undefined) throw new Error(`the table has the unknown role "${row.role}"`);
    const subjects = topics
      .map((topic) => (broker === "MQTT" ? topic.replaceAll(".", "/").replaceAll("*", "+") : topic))
      .flatMap((topic) =>
        Array.from(row[broker].matchAll(/`(.+?)`/g), ([, subject]) =>
          subject.replace("TOPIC", topic).replace("STREAM", roles.stream ?? ""),
        ),
      );
    if (row.action.includes("publish")) permissions.publish.push(...subjects);
    if (row.action.includes("subscribe")) permissions.subscribe.push(...subjects);
  }
  return permissions;
}

/** The `authorization` block of nats-server. */
export function natsAuthorizationOf(
  users: Readonly<Record<string, Roles>>,
  passwordOf: (user: string) => string = () => password,
): string {
  const entries = Object.entries(users).map(([user, roles]) =>
    JSON.stringify({ user, password: passwordOf(user), permissions: permissionsOf("NATS", roles) }),
  );
  return `authorization { users: [\n${entries.join("\n")}\n] }`;
}

/** The `acl_file` of mosquitto. */
export function mosquittoAclOf(users: Readonly<Record<string, Roles>>): string {
  return Object.entries(users)
    .flatMap(([user, roles]) => {
      const { publish, subscribe } = permissionsOf("MQTT", roles);
      return [
        `user ${user}`,
        ...publish.map((topic) => `topic write ${topic}`),
        ...subscribe.map((topic) => `topic read ${topic}`),
      ];
    })
    .join("\n");
}
