/**
 * Accounts: an operator, an account and a user, like those that `nsc` creates, so that a server can ask
 * for credentials. Source: NATS documentation, "JWT": three claims, each signed by the previous one.
 */
import { nkeys } from "@nats-io/transport-node";

type KeyPair = ReturnType<typeof nkeys.createUser>;

const utf8 = new TextEncoder();
const unlimited = -1;

export interface Accounts {
  /** The lines for the configuration of a server that accepts the account. */
  readonly configuration: string;
  /** The content of the user's credentials file. */
  readonly credentials: string;
}

export function makeAccounts(): Accounts {
  const [operator, account, user] = [
    nkeys.createOperator(),
    nkeys.createAccount(),
    nkeys.createUser(),
  ];
  const operatorJwt = sign(operator, operator, { type: "operator", version: 2 });
  const limits = { subs: unlimited, data: unlimited, payload: unlimited };
  const accountLimits = {
    ...limits,
    imports: unlimited,
    exports: unlimited,
    wildcards: true,
    conn: unlimited,
    leaf: unlimited,
  };
  const accountJwt = sign(operator, account, {
    type: "account",
    version: 2,
    limits: accountLimits,
  });
  const userJwt = sign(account, user, { type: "user", version: 2, ...limits });
  const id = account.getPublicKey();
  return {
    configuration: `operator: ${operatorJwt}
resolver: MEMORY
resolver_preload: { ${id}: ${accountJwt} }`,
    credentials: `-----BEGIN NATS USER JWT-----
${userJwt}
------END NATS USER JWT------

-----BEGIN USER NKEY SEED-----
${new TextDecoder().decode(user.getSeed())}
------END USER NKEY SEED------
`,
  };
}

/** Creates a claim about `subject`, signed by `issuer`. */
function sign(issuer: KeyPair, subject: KeyPair, nats: object): string {
  const claim = {
    jti: "plexo",
    iat: Math.floor(Date.now() / 1_000),
    iss: issuer.getPublicKey(),
    name: "plexo",
    sub: subject.getPublicKey(),
    nats,
  };
  const parts = [{ typ: "JWT", alg: "ed25519-nkey" }, claim].map((part) =>
    Buffer.from(JSON.stringify(part)).toString("base64url"),
  );
  const signature = issuer.sign(utf8.encode(parts.join(".")));
  return [...parts, Buffer.from(signature).toString("base64url")].join(".");
}
