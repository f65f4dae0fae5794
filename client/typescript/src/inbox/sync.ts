import { checkOptions } from "../data/options.js";
import * as names from "../option-names.js";
import { encodePositions, sync } from "../calls/reads.js";
import { type StreamOptions, timing } from "../calls/tail.js";
import type { Fields } from "../data/values.js";
import { promised, TidelineError } from "../errors.js";
import { TimelineService } from "../gen/tideline/v1/timeline_pb.js";
import type { Caller, CallOptions } from "../rpc/caller.js";
import { interruptible } from "../rpc/waits.js";
import type { InboxBatch, InboxOptions } from "./events.js";
import { beginFallBack, continueFallBack } from "./fall-back.js";
import { deliverPage } from "./page.js";
import { Pull } from "./pull.js";
import { decodeState, encodeState, type State } from "./state.js";

/**
 * Reads a user's inbox, and their conversations where the inbox is not enough. Each conversation's entries come once
 * and in order.
 *
 * The sender must append to the conversation first, and then fan out a copy that names the id. So the device needs one
 * position for each conversation: it delivers the next id, drops an earlier one, and reads what is missing before a
 * later one. Use one of its methods at a time.
 */
export class InboxSync {
  readonly #caller: Caller;
  readonly #options: InboxOptions;
  #state: State;
  #wantsConversations = false;

  constructor(caller: Caller, options: InboxOptions) {
    this.#caller = caller;
    this.#options = options;
    this.#state = decodeState(options.state ?? undefined);
  }

  /** Has the next pulls read every conversation. That finds at once what a crashed sender wrote to no inbox. */
  readConversations(): void {
    this.#wantsConversations = true;
  }

  /** Reads what comes next. A pull that fails changes nothing. */
  async pull(options: CallOptions = {}): Promise<InboxBatch> {
    checkOptions(options, names.CALL);
    const conversations = { caller: this.#caller, store: this.#options.conversationStore };
    const pull = new Pull(conversations, this.#options, structuredClone(this.#state), options);
    let hasMore = true;
    if (this.#wantsConversations) {
      this.#wantsConversations = false;
      beginFallBack(pull, pull.state.fallBack?.resumeAfter ?? pull.state.inbox);
    } else if (pull.state.fallBack) {
      await continueFallBack(pull);
    } else {
      hasMore = await this.#pullInbox(pull);
    }
    this.#state = pull.state;
    return { events: pull.events, state: encodeState(pull.state), hasMore };
  }

  /** Pulls until nothing is left, and yields the batches that have events. */
  async *catchUp(options: CallOptions = {}): AsyncGenerator<InboxBatch, void> {
    let batch;
    do {
      batch = await this.pull(options);
      if (batch.events.length > 0) yield batch;
    } while (batch.hasMore);
  }

  /** Catches up, and again whenever the inbox has news. It outlasts temporary failures, as a tail does. */
  follow(options: StreamOptions = {}): AsyncGenerator<InboxBatch, void> {
    checkOptions(options, names.STREAM);
    return interruptible(options.signal, (signal) => this.#follow({ ...options, signal }));
  }

  async *#follow(options: StreamOptions): AsyncGenerator<InboxBatch, void> {
    const { store, timeline } = this.#options.inbox;
    const { heartbeatIntervalMs, silenceMs } = timing(options);
    const request = () => {
      const positions = encodePositions([{ timeline, after: this.#state.inbox }]);
      return { store, positions, projection: { idsOnly: true }, heartbeatIntervalMs };
    };
    const { signal, traceparent } = options;
    for await (const { event } of this.#caller.follow(TimelineService.method.tail, request, silenceMs, options)) {
      const news = event.case === "entries" ? event.value.entries.at(-1) : undefined;
      if (news && news.sequenceId <= this.#state.inbox) continue;
      try {
        yield* this.catchUp({ signal, traceparent });
      } catch (error) {
        // The next event tries again, or ends the tail of a closed client. A heartbeat is one too.
        if (!(error instanceof TidelineError && (error.retryable || error.reason === "CLIENT_CLOSED"))) throw error;
      }
    }
  }

  async #pullInbox(pull: Pull): Promise<boolean> {
    const { store, timeline } = this.#options.inbox;
    const after = pull.state.inbox;
    const options = { ...pull.call, limit: pull.limit, limitPerTimeline: pull.limit };
    const inbox = promised((await sync<Fields>({ caller: this.#caller, store }, [{ timeline, after }], options))[0]);
    const { lastId, firstRetainedId, trimmed, rewound } = inbox.coverage;
    if (lastId < after || rewound) {
      pull.events.push({ type: "restarted", store, timeline: inbox.timeline });
      pull.state.inbox = 0n;
      beginFallBack(pull, 0n);
    } else if (trimmed && firstRetainedId > after + 1n) {
      beginFallBack(pull, firstRetainedId - 1n);
    } else {
      return deliverPage(pull, inbox);
    }
    return true;
  }
}
