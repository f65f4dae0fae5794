// Real nodes, each in a process of its own.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, openSync, readFileSync, rmSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

const { TIDELINE, PORTS } = process.env;
const PATIENCE_MS = 120_000;
const freePorts = PORTS.split(",");

/** Repeats `attempt` until it neither throws nor returns false, and returns its result. */
export async function until(attempt) {
  const end = Date.now() + PATIENCE_MS;
  for (;;) {
    try {
      const result = await attempt();
      if (result === false) throw new Error(`never true: ${attempt}`);
      return result;
    } catch (error) {
      if (Date.now() > end) throw error;
      await sleep(100);
    }
  }
}

class Node {
  process;

  constructor(cluster, id) {
    this.cluster = cluster;
    this.id = id;
    [this.raftPort, this.grpcPort, this.httpPort] = freePorts.splice(0, 3);
    this.url = `${cluster.isSecured ? "https" : "http"}://localhost:${this.httpPort}`;
    this.data = `${cluster.directory}/${id}`;
    this.log = `${this.data}.log`;
  }

  /** Starts it unless it runs, and waits until it serves. `settings` hold for this start alone. */
  async start(settings = {}) {
    if (this.#runs) return;
    const all = {
      "node.id": this.id,
      "raft.port": this.raftPort,
      "grpc.port": this.grpcPort,
      "http.port": this.httpPort,
      ...(this.cluster.nodes.length > 1 && {
        "cluster.members": this.cluster.nodes.map((n) => `${n.id}=127.0.0.1:${n.raftPort}/${n.grpcPort}`).join(),
      }),
      ...(this.cluster.isSecured && {
        "security.mode": "enforce",
        "tls.directory": `${this.cluster.certs}/nodes/${this.id}`,
      }),
      ...this.cluster.settings,
      ...settings,
    };
    const ready = `${this.data}/tideline.ready`;
    rmSync(ready, { force: true });
    const options = Object.entries(all).flatMap(([key, value]) => ["--set", `${key}=${value}`]);
    const log = openSync(this.log, "a");
    this.process = spawn(TIDELINE, ["server", "--data", this.data, ...options], { stdio: ["ignore", log, log] });
    await until(() => existsSync(ready) || !this.#runs);
    if (!this.#runs) throw new Error(`${this.id} has not started:\n${readFileSync(this.log, "utf8")}`);
  }

  /** As kill -9. */
  async kill() {
    if (this.#runs && this.process.kill("SIGKILL")) await once(this.process, "exit");
  }

  get #runs() {
    return this.process !== undefined && this.process.exitCode === null && this.process.signalCode === null;
  }
}

export class Cluster {
  /** Of a secured cluster, by account. */
  tokens = {};

  constructor({ directory, size, isSecured, settings = {} }) {
    this.directory = directory;
    this.certs = `${directory}/certs`;
    this.isSecured = isSecured;
    this.settings = settings;
    this.nodes = Array.from({ length: size }, (_, i) => new Node(this, `node-${i + 1}`));
  }

  async start() {
    mkdirSync(this.directory, { recursive: true });
    if (this.isSecured) {
      const hosts = this.nodes.map((node) => `${node.id}=127.0.0.1,localhost`);
      await promisify(execFile)(TIDELINE, ["certs", "create", "--dir", this.certs, ...hosts]);
    }
    await Promise.all(this.nodes.map((node) => node.start()));
    if (!this.isSecured) return;
    const rights = (...names) => names.map((name) => `RIGHT_${name}`);
    await this.addAccount("root", [
      { rights: rights("MONITOR", "OPERATE", "SECURE") },
      { stores: "*", rights: rights("READ", "APPEND", "EDIT", "MANAGE") },
    ]);
    await this.addAccount("viewer", [{ rights: rights("MONITOR") }]);
    await this.addAccount("reader", [{ stores: "*", rights: rights("READ") }]);
  }

  async stop() {
    await Promise.all(this.nodes.map((node) => node.kill()));
  }

  async addAccount(name, grants) {
    await this.call("AccessService/CreateAccount", { name, kind: "ACCOUNT_KIND_PERSON", grants });
    this.tokens[name] = (await this.call("AccessService/CreateToken", { account: name })).token;
  }

  /** Calls the API as the administrator, and again while a partition is unavailable. */
  async call(method, request = {}, node = this.nodes[0]) {
    const end = Date.now() + PATIENCE_MS;
    for (;;) {
      const { status, body } = await this.#post(method, request, node);
      if (status === 200) return body;
      const isRetried = /PARTITION_UNAVAILABLE|NOT_LEADER/.test(body.details?.[0]?.debug?.reason ?? "");
      if (!isRetried || Date.now() > end) throw new Error(`${method}: ${JSON.stringify(body)}`);
      await sleep(100);
    }
  }

  async #post(method, request, node) {
    const admin = (file) => readFileSync(`${this.certs}/accounts/admin/${file}`);
    const options = {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      ...(this.isSecured && { ca: admin("ca.crt"), cert: admin("tls.crt"), key: admin("tls.key") }),
    };
    const sent = (this.isSecured ? https : http).request(`${node.url}/tideline.v1.${method}`, options);
    const [response] = await once(sent.end(JSON.stringify(request)), "response");
    return { status: response.statusCode, body: await json(response) };
  }

  /** Runs a command as the administrator, and returns its output. `call` is much quicker. */
  async tideline(...args) {
    const env = {
      ...process.env,
      TIDELINE_ENDPOINT: `127.0.0.1:${this.nodes[0].grpcPort}`,
      ...(this.isSecured && { TIDELINE_CERTS: `${this.certs}/accounts/admin` }),
    };
    return (await promisify(execFile)(TIDELINE, args, { env, cwd: this.directory })).stdout;
  }
}
