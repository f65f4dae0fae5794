import type {
  DescMessage,
  DescMethodServerStreaming,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import { invalid, TidelineError } from "../errors.js";
import { Attempt } from "./attempt.js";
import { type CallKind, withOutcome } from "./failures.js";
import type { TlsOptions } from "./link.js";
import { Nodes } from "./nodes.js";
import { isOfTokenFunction, tokenFunctionFailed, type TokenSource, Tokens } from "./tokens.js";
import { encodeTraceparent } from "./traces.js";
import { forward, sleep, within } from "./waits.js";

export interface ClientOptions {
  /** `true` trusts the usual CAs. In a browser, the address chooses TLS, and certificates are refused. */
  tls?: boolean | TlsOptions;
  /** An account's or an end user's token. It needs TLS. */
  token?: TokenSource;
  /** The time for a call, including its retries. By default 10 seconds. */
  timeoutMs?: number;
  /** The only cluster to use. By default the first that answers. */
  clusterId?: string;
  /** Hears of each failure that the client goes on to retry, for logs or a "reconnecting" sign. */
  onRetry?: (error: TidelineError) => void;
  /** A W3C `traceparent`, or a function that gives each call's. Retries keep it. An invalid one is not sent. */
  traceparent?: string | (() => string | null | undefined);
}

export interface CallOptions {
  /** Ends the call with the signal's reason. A write may still happen. */
  signal?: AbortSignal;
  /** Overrides the client's timeout. An iterator has it for each page. */
  timeoutMs?: number;
  /** Overrides the client's `traceparent`. */
  traceparent?: string | null;
}

const BACKOFF_MS = { first: 20, max: 1000 };
/** A node that has no partition for longer may have lost its peers. */
const ELECTION_MS = 1000;

/** gRPC's header has eight digits. */
const TIMEOUT_MS_MAX = 99_999_999;

/** Sends calls and repeats them where that is safe: after a backoff, on the next node, or with a new token. */
export class Caller {
  readonly #nodes: Nodes;
  readonly #tokens: Tokens | undefined;
  readonly #timeoutMs: number;
  readonly #onRetry: ClientOptions["onRetry"];
  readonly #traceparent: ClientOptions["traceparent"];
  readonly #closing = new AbortController();

  constructor(addresses: readonly string[], options: ClientOptions) {
    const { tls, token, timeoutMs = 10_000, clusterId, onRetry, traceparent } = options;
    this.#nodes = new Nodes(addresses, tls === true ? {} : tls === false ? undefined : tls, clusterId);
    if (token !== undefined && !this.#nodes.links.every((link) => link.isEncrypted)) {
      throw invalid("REQUIRED", "tls", "off", "on for a token, which anyone who listens could take");
    }
    this.#tokens = token === undefined ? undefined : new Tokens(token);
    this.#timeoutMs = checkTimeout(timeoutMs);
    this.#onRetry = onRetry;
    this.#traceparent = traceparent;
  }

  /** @internal */
  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** @internal */
  timeoutOf(options: CallOptions): number {
    return checkTimeout(options.timeoutMs ?? this.#timeoutMs);
  }

  /** @internal The options of a call whose node may wait for so long before it answers. */
  ofLongPoll({ signal, traceparent, timeoutMs = this.#timeoutMs }: CallOptions, waitMs: number): CallOptions {
    return { signal, traceparent, timeoutMs: Math.min(checkTimeout(timeoutMs) + waitMs, TIMEOUT_MS_MAX) };
  }

  /** @internal */
  call<I extends DescMessage, O extends DescMessage>(
    kind: CallKind,
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: CallOptions,
  ): Promise<MessageShape<O>> {
    return this.retry(kind, options, (attempt) => attempt.send(method, request));
  }

  /**
   * Runs `work` until it succeeds, fails for good or runs out of time. Only reads may send several requests each time.
   *
   * @internal
   */
  async retry<T>(kind: CallKind, options: CallOptions, work: (attempt: Attempt) => Promise<T>): Promise<T> {
    const timeoutMs = this.timeoutOf(options);
    const deadline = performance.now() + timeoutMs;
    const traceparent = this.#traceOf(options);
    const { signal, end } = this.#begin(options.signal);
    const failures: Failures = { count: 0, hasRenewed: false };
    // A node may hang. The first attempt that runs out of time leaves two thirds of it to the other nodes.
    let isPatient = kind === "single";
    let isUnknown = false;
    try {
      for (;;) {
        const connecting = this.#nodes.links.length > 1 ? performance.now() + timeoutMs / 3 : deadline;
        const endsAt = Math.min(connecting, deadline);
        const attempt = this.#attempt(kind, traceparent, signal, endsAt, isPatient ? deadline : endsAt);
        try {
          return await work(attempt);
        } catch (error) {
          if (!(error instanceof TidelineError)) throw error;
          isUnknown ||= signal.aborted ? attempt.isSent && kind !== "read" : error.outcomeUnknown;
          isPatient ||= error.reason === "DEADLINE_EXCEEDED";
          const hasLasted = performance.now() >= deadline - timeoutMs + ELECTION_MS;
          if (error.reason === "PARTITION_UNAVAILABLE" && hasLasted) attempt.leaveNode();
          await this.#recover(error, attempt, failures, deadline, signal);
        }
      }
    } catch (error) {
      throw error instanceof TidelineError ? withOutcome(error, isUnknown) : error;
    } finally {
      end();
    }
  }

  /**
   * Yields the messages of a stream, and opens it again for as long as its failures are temporary. It ends when the
   * client is closed.
   *
   * @param request asked for each stream, after the last message was handled
   */
  async *follow<I extends DescMessage, O extends DescMessage>(
    method: DescMethodServerStreaming<I, O>,
    request: () => MessageInitShape<I>,
    silenceMs: number,
    options: Pick<CallOptions, "signal" | "traceparent">,
  ): AsyncGenerator<MessageShape<O>, void> {
    const traceparent = this.#traceOf(options);
    const { signal, end } = this.#begin(options.signal);
    let failures: Failures = { count: 0, hasRenewed: false };
    let wasOpen = false;
    try {
      for (;;) {
        const endsAt = performance.now() + this.#timeoutMs;
        const attempt = this.#attempt("read", traceparent, signal, endsAt, endsAt);
        try {
          for await (const message of attempt.stream(method, request(), silenceMs)) {
            failures = { count: 0, hasRenewed: false };
            wasOpen = true;
            yield message;
          }
        } catch (error) {
          if (!(error instanceof TidelineError)) throw error;
          if (error.reason === "PARTITION_UNAVAILABLE") attempt.leaveNode();
          await this.#recover(error, attempt, failures, Infinity, signal).catch((last: unknown) => {
            if (!wasOpen || !(last instanceof TidelineError) || !isOfTokenFunction(last)) throw last;
            // The token that it gives next has not been tried yet.
            failures.hasRenewed = false;
            this.#onRetry?.(last);
            return sleep(BACKOFF_MS.max, signal);
          });
        }
      }
    } catch (error) {
      if (!this.isClosed) throw error;
    } finally {
      end();
    }
  }

  close(): void {
    this.#closing.abort(closed());
    for (const link of this.#nodes.links) link.close();
  }

  #begin(outer: AbortSignal | undefined) {
    if (this.isClosed) throw closed();
    // A signal for each call would be a fifth of an append's cost.
    if (!outer) return { signal: this.#closing.signal, end: () => undefined };
    outer.throwIfAborted();
    const controller = new AbortController();
    const detachers = [forward(outer, controller), forward(this.#closing.signal, controller)];
    const end = () => {
      for (const detach of detachers) detach();
    };
    return { signal: controller.signal, end };
  }

  #traceOf(options: CallOptions): string | undefined {
    const source = options.traceparent ?? this.#traceparent;
    return encodeTraceparent(typeof source === "function" ? source() : source);
  }

  #attempt(
    kind: CallKind,
    traceparent: string | undefined,
    signal: AbortSignal,
    connecting: number,
    call: number,
  ): Attempt {
    return new Attempt(this.#nodes, this.#tokens?.current(), kind, traceparent, signal, { connecting, call });
  }

  /** Returns when the next attempt is due, or throws if there is none. */
  async #recover(error: TidelineError, attempt: Attempt, failures: Failures, deadline: number, signal: AbortSignal) {
    signal.throwIfAborted();
    const leftMs = deadline - performance.now();
    if (error.reason === "UNAUTHENTICATED" || error.reason === "CREDENTIAL_EXPIRED") {
      // Once only: a signer with the wrong key has another token each time.
      if (!this.#tokens || !attempt.token || !attempt.isSent || failures.hasRenewed) throw error;
      failures.hasRenewed = true;
      const renewing = this.#tokens.renew(attempt.token);
      const late = () => (deadline === Infinity ? tokenFunctionFailed("it has not answered in time") : error);
      if (!(await within(renewing, Math.min(leftMs, this.#timeoutMs), signal, late))) throw error;
      return;
    }
    if (error.retryable || error.outcomeUnknown) this.#nodes.leave(attempt.link);
    const backoffMs = Math.random() * Math.min(BACKOFF_MS.max, BACKOFF_MS.first * 2 ** failures.count++);
    const waitMs = Math.max(backoffMs, error.retryAfterMs);
    if (!error.retryable || waitMs >= leftMs) throw error;
    this.#onRetry?.(error);
    await sleep(waitMs, signal);
  }
}

/** What has gone wrong since a call began, or since a stream's last message. */
interface Failures {
  count: number;
  hasRenewed: boolean;
}

function closed(): TidelineError {
  return new TidelineError("CLIENT_CLOSED", "the client is closed");
}

function checkTimeout(timeoutMs: number): number {
  if (timeoutMs >= 1 && timeoutMs <= TIMEOUT_MS_MAX) return timeoutMs;
  throw invalid("OUT_OF_RANGE", "timeoutMs", String(timeoutMs), `1..${TIMEOUT_MS_MAX}`);
}
