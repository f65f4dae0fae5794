import { openLink } from "#link";
import { invalid, promised } from "../errors.js";
import type { CallContext, Link, TlsOptions } from "./link.js";

const CLUSTER_ID = "tideline-cluster-id";
const GENERATION = "tideline-generation";

/**
 * The nodes of one cluster. Calls go to the same node until it fails, and then to the next. They name the cluster that
 * answered first, so that another one, which has taken over an address, refuses them.
 */
export class Nodes {
  readonly links: readonly Link[];
  #index = 0;
  #clusterId: string | undefined;
  /** Of the newest unsafe recovery that a reply has told of. Nodes that it has fenced refuse calls that name it. */
  #generation = 0n;
  #last: { token: string | undefined; headers: CallContext["headers"] } | undefined;

  constructor(addresses: readonly string[], tls: TlsOptions | undefined, clusterId: string | undefined) {
    if (addresses.length === 0) throw invalid("REQUIRED", "addresses", "empty", "at least one address");
    this.links = addresses.map((address) => openLink(address.trim(), tls));
    this.#clusterId = clusterId;
  }

  current(): Link {
    return promised(this.links[this.#index]);
  }

  /** Calls that fail together move on by one node only. */
  leave(failed: Link): void {
    if (failed === this.current()) this.#index = (this.#index + 1) % this.links.length;
  }

  headers(token: string | undefined): CallContext["headers"] {
    if (this.#last && this.#last.token === token) return this.#last.headers;
    const headers: Record<string, string> = {};
    if (token !== undefined) headers.authorization = `Bearer ${token}`;
    if (this.#clusterId !== undefined) headers[CLUSTER_ID] = this.#clusterId;
    if (this.#generation > 0n) headers[GENERATION] = String(this.#generation);
    this.#last = { token, headers };
    return headers;
  }

  readonly learn: CallContext["learn"] = (reply) => {
    const clusterId = this.#clusterId ?? reply.get(CLUSTER_ID) ?? undefined;
    const told = reply.get(GENERATION) ?? "";
    const generation = /^\d+$/.test(told) && BigInt(told) > this.#generation ? BigInt(told) : this.#generation;
    if (clusterId !== this.#clusterId || generation !== this.#generation) this.#last = undefined;
    this.#clusterId = clusterId;
    this.#generation = generation;
  };
}
