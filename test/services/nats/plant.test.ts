/** The plant on brokers with TLS, whose passwords and certificates are replaced while it runs. */
import { copyFileSync, writeFileSync } from "node:fs";
import { onTestFinished, test } from "vitest";
import { makeFolder } from "../../support/console/running-serve.ts";
import { mosquittoAclOf, natsAuthorizationOf, permissionsOf } from "../../support/permissions.ts";
import { expectPlantWorks, plantUsers } from "../../support/plant/plant.ts";
import { StrictFront } from "../../support/strict-front.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { makeCertificates } from "./certificates.ts";
import { startServer } from "./server.ts";

/** Files whose contents `replace` changes: a new authority, its certificates, and a new password. */
function makeSecrets() {
  const path = makeFolder();
  let round = 0;
  const replace = (): string => {
    using made = makeCertificates();
    copyFileSync(made.caFile, path("ca"));
    for (const name of ["addressed", "client"]) {
      copyFileSync(made[name].certFile, path(`${name}.pem`));
      copyFileSync(made[name].keyFile, path(`${name}.key`));
    }
    writeFileSync(path("password"), `secret${++round}\n`, { mode: 0o600 });
    return `secret${round}`;
  };
  const queryOf = (user: string) =>
    `user=${user}&passwordFile=${path("password")}&ca=${path("ca")}&cert=${path("client.pem")}&key=${path("client.key")}`;
  return { path, replace, queryOf };
}

test("on NATS", async () => {
  const { path, replace, queryOf } = makeSecrets();
  const configurationWith = (
    password: string,
  ) => `${natsAuthorizationOf(plantUsers, () => password)}
    tls { cert_file: "${path("addressed.pem")}", key_file: "${path("addressed.key")}", ca_file: "${path("ca")}", verify: true, timeout: 30 }`;
  const server = await startServer({ configuration: configurationWith(replace()) });
  await expectPlantWorks({
    urlOf: (user) => `nats://${server.address}?${queryOf(user)}`,
    async restart() {
      await server.stop();
      server.configure(configurationWith(replace()));
      await server.restart();
    },
  });
});

test("on mosquitto", async () => {
  const { path, replace, queryOf } = makeSecrets();
  const usersWith = (password: string) =>
    Object.fromEntries(Object.keys(plantUsers).map((user) => [user, password]));
  const users = usersWith(replace());
  const broker = await startMosquitto({
    users,
    acl: mosquittoAclOf(plantUsers),
    configuration: `cafile ${path("ca")}\ncertfile ${path("addressed.pem")}\nkeyfile ${path("addressed.key")}\nrequire_certificate true`,
  });
  await expectPlantWorks({
    urlOf: (user) => `mqtts://127.0.0.1:${broker.port}?${queryOf(user)}`,
    async restart() {
      await broker.stop();
      Object.assign(users, usersWith(replace()));
      await broker.restart();
    },
  });
});

test("on an MQTT broker that refuses filters, and disconnects at a denied message", async () => {
  const broker = await startMosquitto();
  const front = await StrictFront.open(broker.port, (user) =>
    permissionsOf("MQTT", plantUsers[user]),
  );
  onTestFinished(() => front[Symbol.dispose]());
  await expectPlantWorks({
    urlOf: (user) => `${front.url}?user=${user}`,
    restart: () => broker.restart(),
  });
});
