package io.tideline.client;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Brings one device of one user up to date: reads the user's inbox, and his conversations where the
 * inbox is not enough. Get it from {@link TidelineClient#inboxSync}.
 *
 * <pre>{@code
 * InboxSync sync = client.inboxSync(spec, InboxState.fromBytes(stored));
 * while (true) {
 *   InboxBatch batch = sync.pull();
 *   database.transaction(() -> { show(batch.events()); store(batch.state().toBytes()); });
 *   if (!batch.hasMore()) waitForNews();
 * }
 * }</pre>
 *
 * <p><b>The rule of the sender.</b> Append to the conversation first; then write to the inboxes,
 * with the message the conversation and the id that it got there. So what an inbox names is in its
 * conversation, and the device knows by the ids alone what it has: it remembers one number for each
 * conversation, whatever it has read.
 *
 * <p><b>What follows.</b> An inbox entry with the conversation's next id is delivered as it is.
 * With an id the device has, it is dropped: a copy, or one that arrived by another way. With a
 * later id something is missing that was written earlier: inboxes get concurrent messages in any
 * order, and a sender may have died between the conversation and the inboxes. Then what is missing
 * is read in the conversation before the entry is delivered. In a MONOTONIC store no id follows the
 * one before, so a pull reads once in each conversation that it has entries of.
 *
 * <p><b>Falling back.</b> When entries that the device has not read are gone from the inbox, every
 * conversation is read from the device's position to its end. Whatever the lost inbox entries named
 * was in the conversations before they were read. Then the inbox is read on at the first entry it
 * retained; messages that arrived meanwhile are there, or were read already and are dropped.
 * Another trim during that time is found then, and handled in the same way. Damage of the inbox
 * that is not repaired counts as a loss of everything up to its end; if not even the end can be
 * read, the conversations are read each time.
 *
 * <p><b>Memory</b> is that of one pull's entries, and one position for each conversation. A pull
 * that fails leaves everything as it was; repeat it. The next pull may be that of another object,
 * made with the {@link InboxState} of the last one: a server can make one for each request.
 *
 * <p>Not thread-safe.
 */
public final class InboxSync {

  /** Within one pull; ascending times within a timeline keep each conversation in id order. */
  private static final Comparator<InboxEvent.Delivered> BY_TIME =
      Comparator.comparing(delivered -> delivered.entry().appendTime());

  /** At most, beside each identifier of a request: its position, tags and lengths. */
  private static final int POSITION_BYTES = 24;

  private final TidelineClient client;
  private final LastingDamage damage;

  /** What an inbox names must be found: a replica that lags would not show it. */
  private final TidelineClient conversations;

  private final InboxSyncSpec spec;
  private InboxState state;

  /** Whether the next pull begins to read the conversations. */
  private boolean conversationsWanted;

  InboxSync(TidelineClient client, LastingDamage damage, InboxSyncSpec spec, InboxState state) {
    this.client = client;
    this.damage = damage;
    this.conversations = client.linearizable();
    this.spec = spec;
    this.state = state;
  }

  /** Where the device stands after the last pull. */
  public InboxState state() {
    return state;
  }

  /** Whether the conversations are read in place of the inbox. */
  public boolean isFallenBack() {
    return state.fallBack() != null;
  }

  /**
   * Has the next pulls read every conversation to its end, though nothing is known to be missing.
   * Finds at once what a sender wrote to a conversation before it died and to no inbox; without it
   * that is found with the conversation's next message. For the start of a device, say; not for
   * each pull, since it begins with the first conversation each time.
   */
  public void readConversations() {
    conversationsWanted = true;
  }

  /**
   * Reads what comes next, in one to a few calls. Empty without {@link InboxBatch#hasMore} if there
   * is nothing new. Once the client's deadline has passed, a pull that has events begins no further
   * call and returns them.
   *
   * <p>Errors: those of {@link TidelineClient#sync} and {@link TidelineClient#scanPage}. While the
   * conversations are read, those that can be reached are delivered first.
   */
  public InboxBatch pull() {
    FallBack fallBack = state.fallBack();
    if (conversationsWanted) {
      conversationsWanted = false;
      return fallBack == null
          ? fallBackBehind(state.inboxPosition(), true)
          : fallBackBehind(fallBack.resumeAfter(), fallBack.inboxReadable());
    }
    return fallBack == null ? pullInbox() : pullConversations(fallBack);
  }

  private InboxBatch fallBackBehind(long lastLost, boolean inboxReadable) {
    state = state.withFallBack(FallBack.begin(lastLost, inboxReadable));
    return new InboxBatch(
        List.of(new InboxEvent.FellBack(state.inboxPosition() + 1, lastLost)), state, true);
  }

  /** Whether a conversation cannot be read from an id on because of damage that outlasts repair. */
  boolean isLost(Identifier conversation, long from, TidelineException failure) {
    return isLost(spec.conversation(conversation), from, failure);
  }

  /** Notes that a conversation was read from an id on. */
  void noteRead(Identifier conversation, long from) {
    damage.repaired(spec.conversation(conversation), from);
  }

  private boolean isLost(TimelineKey timeline, long from, TidelineException failure) {
    return failure.code() == ErrorCode.CORRUPTION && damage.outlastsRepair(timeline, from);
  }

  private InboxBatch pullInbox() {
    BooleanSupplier isLate = client.startDeadline();
    long position = state.inboxPosition();
    SyncResult inbox =
        client
            .sync(
                SyncSpec.builder(spec.inbox().store())
                    .after(spec.inbox().identifier(), position)
                    .limit(spec.limit())
                    .limitPerTimeline(spec.limit())
                    .build())
            .get(0);
    if (inbox.error() != null && isLost(spec.inbox(), position + 1, inbox.error())) {
      OptionalLong last = inboxEnd();
      if (last.isEmpty() || last.getAsLong() > position) {
        return fallBackBehind(last.orElse(position), last.isPresent());
      }
    }
    inbox.orThrow();
    damage.repaired(spec.inbox(), position + 1);
    if (inbox.coverage().lastSequenceId() < position) {
      return pullEndedInbox(position);
    }
    if (inbox.coverage().rewound()) {
      return restart(position, inbox.coverage().lastSequenceId());
    }
    long firstRetained = inbox.coverage().firstRetainedSequenceId();
    if (inbox.coverage().isTrimmed() && firstRetained > position + 1) {
      return fallBackBehind(firstRetained - 1, true);
    }
    InboxPage page = new InboxPage(this, conversations, spec, state, inbox, isLate);
    page.deliver();
    state = page.state();
    return new InboxBatch(page.events(), state, page.hasMore());
  }

  /** The last id of a damaged inbox; empty if the damage is where that id stands. */
  private OptionalLong inboxEnd() {
    try {
      return OptionalLong.of(conversations.head(spec.inbox()).lastSequenceId());
    } catch (TidelineException failure) {
      if (failure.code() == ErrorCode.CORRUPTION) {
        return OptionalLong.empty();
      }
      throw failure;
    }
  }

  /** The inbox seems to end before the device's position. */
  private InboxBatch pullEndedInbox(long position) {
    long last = conversations.head(spec.inbox()).lastSequenceId();
    if (last >= position) {
      // It was read from a replica that lags.
      return new InboxBatch(List.of(), state, false);
    }
    return restart(position, last);
  }

  private InboxBatch restart(long position, long last) {
    state = InboxState.of(0, state.positions());
    List<InboxEvent> events = new ArrayList<>();
    events.add(new InboxEvent.Restarted(spec.inbox(), position, last));
    events.addAll(fallBackBehind(0, true).events());
    return new InboxBatch(events, state, true);
  }

  /**
   * Reads on in the first conversations that were not read to their end, up to 1,000. Only when
   * none of them has more does the device come to the next ones: so its state need not list those
   * that are read.
   */
  private InboxBatch pullConversations(FallBack fallBack) {
    Positions positions = new Positions(state);
    Map<Identifier, Membership> memberships = new TreeMap<>(spec.conversations());
    Map<Identifier, Long> asked = unread(fallBack, positions, memberships);
    if (asked.isEmpty()) {
      state = positions.toState(fallBack.resumeAfter());
      return new InboxBatch(
          List.of(new InboxEvent.Back(fallBack.resumeAfter())), state, fallBack.inboxReadable());
    }
    SyncSpec.Builder reads =
        SyncSpec.builder(spec.conversationStore())
            .limit(spec.limit())
            .limitPerTimeline(spec.limit());
    asked.forEach(reads::after);
    List<SyncResult> results = conversations.sync(reads.build());
    // Asked after the read: a membership that has ended meanwhile has ended here as well.
    memberships.putAll(spec.conversations());
    List<InboxEvent> first = new ArrayList<>();
    List<InboxEvent> damaged = new ArrayList<>();
    List<InboxEvent.Delivered> delivered = new ArrayList<>();
    Set<Identifier> failed = new HashSet<>();
    boolean hasMore = false;
    for (SyncResult result : results) {
      Identifier conversation = result.timeline().identifier();
      long after = asked.getOrDefault(conversation, 0L);
      if (result.error() != null) {
        if (isLost(conversation, after + 1, result.error())) {
          damaged.add(new InboxEvent.Damaged(conversation, after + 1, after, result.error()));
        } else {
          failed.add(conversation);
        }
        continue;
      }
      noteRead(conversation, after + 1);
      Long known = positions.get(conversation);
      long last = result.coverage().lastSequenceId();
      Membership membership = memberships.getOrDefault(conversation, Membership.all());
      if (known != null
          && (positions.isBeyond(conversation, last, memberships)
              || positions.isRewound(conversation, after, result.coverage(), membership))) {
        first.add(new InboxEvent.Restarted(result.timeline(), known, last));
        positions.forget(conversation);
        hasMore = true;
        continue;
      }
      positions.read(
          conversation, after, membership, result.entries(), result.coverage(), first, delivered);
      hasMore |= result.coverage().hasMore();
    }
    if (failed.size() == asked.size()) {
      results.get(0).orThrow();
    }
    FallBack next = fallBack;
    if (!hasMore) {
      // Not before, or the next pull would meet the damage again and tell it twice.
      first.addAll(damaged);
      next = fallBack.advanced(results.get(results.size() - 1).timeline().identifier(), failed);
    }
    delivered.sort(BY_TIME);
    first.addAll(delivered);
    state = positions.toState(state.inboxPosition()).withFallBack(next);
    return new InboxBatch(first, state, true);
  }

  /** The first conversations to be read, in order, each with the position to read it after. */
  private static Map<Identifier, Long> unread(
      FallBack fallBack, Positions positions, Map<Identifier, Membership> memberships) {
    Map<Identifier, Long> unread = new LinkedHashMap<>();
    int bytes = 0;
    for (Map.Entry<Identifier, Membership> membership : memberships.entrySet()) {
      Identifier conversation = membership.getKey();
      long after = positions.seek(conversation, membership.getValue());
      if (after == Membership.NONE || fallBack.isRead(conversation)) {
        continue;
      }
      bytes += WireValues.toWire(conversation).getSerializedSize() + POSITION_BYTES;
      if (unread.size() == Limits.ITEMS_MAX
          || (bytes > Limits.READ_TIMELINES_BYTES_MAX && !unread.isEmpty())) {
        break;
      }
      unread.put(conversation, after);
    }
    return unread;
  }
}
