/** The real Home Assistant, as run.js has installed it, and its REST API. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { resolve } from "node:path";
import { vi } from "vitest";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";

export const binaries: string = resolve(".cache/home-assistant/venv/bin");
const origin = "http://127.0.0.1:8123";
const patience = { timeout: 120_000, interval: 100 };

export interface Entity {
  readonly entity_id: string;
  readonly state: string;
  readonly attributes: Readonly<Record<string, unknown>>;
}

export async function stop(child: ChildProcess | undefined, signal: NodeJS.Signals): Promise<void> {
  if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
  child.kill(signal);
  await once(child, "exit");
}

/** It persists nothing, so a restart loses all retained messages. */
export async function startBroker(folder: string): Promise<ChildProcess> {
  assert.deepEqual(Object.keys(networkInterfaces()), ["lo"], "run.js must start this test");
  const { file, env } = await setUpMosquitto();
  const config = `${folder}/mosquitto.conf`;
  const lines = [
    "listener 1883 127.0.0.1",
    "allow_anonymous true",
    "user root",
    "max_queued_messages 0",
    "set_tcp_nodelay true",
  ];
  writeFileSync(config, `${lines.join("\n")}\n`);
  const child = spawn(file, ["-c", config], { env });
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    log += text;
  });
  await vi.waitFor(() => assert.match(log, / running/), patience);
  return child;
}

export class HomeAssistant {
  log = "";
  readonly #folder: string;
  #child: ChildProcess | undefined;
  #token = "";

  constructor(folder: string) {
    this.#folder = folder;
    mkdirSync(folder);
    writeFileSync(`${folder}/configuration.yaml`, "api:\nconfig:\nonboarding:\n");
  }

  /** At the first start, also creates a user and connects to the broker. */
  async start(): Promise<void> {
    const child = spawn(`${binaries}/hass`, ["-c", this.#folder, "--skip-pip"]);
    this.#child = child;
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        this.log += text;
      });
    }
    const isFirst = this.#token === "";
    if (isFirst) await this.#logIn();
    await vi.waitFor(async () => {
      const { state } = await this.#call<{ state: string }>("/api/config");
      assert.equal(state, "RUNNING");
    }, patience);
    if (isFirst) await this.#addMqtt();
  }

  /** With SIGTERM it saves its registry of entities. */
  stop(signal: NodeJS.Signals): Promise<void> {
    return stop(this.#child, signal);
  }

  entities(): Promise<readonly Entity[]> {
    return this.#call("/api/states");
  }

  async callService(service: string, entity_id: string, data: object = {}): Promise<void> {
    await this.#call(`/api/services/${entity_id.split(".")[0]}/${service}`, { entity_id, ...data });
  }

  async #logIn(): Promise<void> {
    await vi.waitFor(() => this.#call("/api/onboarding"), patience);
    const client_id = `${origin}/`;
    const user = { client_id, name: "Test", username: "test", password: "test", language: "en" };
    const { auth_code } = await this.#call<{ auth_code: string }>("/api/onboarding/users", user);
    const form = { grant_type: "authorization_code", code: auth_code, client_id };
    const reply = await this.#call<{ access_token: string }>(
      "/auth/token",
      new URLSearchParams(form),
    );
    this.#token = reply.access_token;
  }

  async #addMqtt(): Promise<void> {
    const path = "/api/config/config_entries/flow";
    const { flow_id } = await this.#call<{ flow_id: string }>(path, { handler: "mqtt" });
    const other_settings = { set_client_cert: false, set_ca_cert: "off", transport: "tcp" };
    const broker = { broker: "127.0.0.1", port: 1883, protocol: "5", other_settings };
    const step = await this.#call<{ type: string }>(`${path}/${flow_id}`, broker);
    assert.equal(step.type, "create_entry", JSON.stringify(step));
  }

  async #call<Reply>(path: string, data?: object): Promise<Reply> {
    const body = data instanceof URLSearchParams ? data : JSON.stringify(data);
    const response = await fetch(origin + path, {
      headers: this.#token === "" ? {} : { authorization: `Bearer ${this.#token}` },
      ...(data && { method: "POST", body }),
    });
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    // "as": the caller knows the API.
    return (await response.json()) as Reply;
  }
}
