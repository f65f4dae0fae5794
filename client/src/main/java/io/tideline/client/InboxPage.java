package io.tideline.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One page of an inbox, put into the order of the conversations; see {@link InboxSync}. Used once,
 * by one thread.
 */
final class InboxPage {

  private final InboxSync sync;
  private final TidelineClient conversations;
  private final InboxSyncSpec spec;
  private final SyncResult inbox;
  private final BooleanSupplier isLate;
  private final Positions positions;
  private final List<InboxEvent> events = new ArrayList<>();

  /**
   * The page's copies by what they stand for: of concurrent messages the later id often is first.
   */
  private final Map<InboxReference, Entry> copies = new HashMap<>();

  private final List<Item> items;
  private final GapReads gaps;

  /** The last inbox id that is done with. */
  private long handled;

  /** What the application says; asked again only if a read is refused or finds nothing. */
  private @Nullable Map<Identifier, Membership> memberships;

  /** Conversations that the user may read no more. */
  private final Set<Identifier> taken = new HashSet<>();

  /**
   * An entry of the page as the application understands it.
   *
   * @param reference what it stands for; null if for nothing but itself, or if nobody knows
   * @param failure why nobody knows
   */
  private record Item(
      Entry entry, @Nullable InboxReference reference, @Nullable RuntimeException failure) {

    static Item of(InboxSyncSpec spec, Entry entry) {
      try {
        return new Item(entry, spec.referenceOf(entry).orElse(null), null);
      } catch (RuntimeException e) {
        return new Item(entry, null, e);
      }
    }
  }

  InboxPage(
      InboxSync sync,
      TidelineClient conversations,
      InboxSyncSpec spec,
      InboxState state,
      SyncResult inbox,
      BooleanSupplier isLate) {
    this.isLate = isLate;
    this.sync = sync;
    this.conversations = conversations;
    this.spec = spec;
    this.inbox = inbox;
    this.positions = new Positions(state);
    this.handled = state.inboxPosition();
    items = inbox.entries().stream().map(entry -> Item.of(spec, entry)).toList();
    List<InboxReference> references = new ArrayList<>();
    for (Item item : items) {
      if (item.reference() != null) {
        references.add(item.reference());
        if (item.reference().isCopy()) {
          copies.putIfAbsent(item.reference(), item.entry());
        }
      }
    }
    gaps = new GapReads(conversations, spec, references, copies.keySet());
  }

  List<InboxEvent> events() {
    return events;
  }

  InboxState state() {
    return positions.toState(handled);
  }

  boolean hasMore() {
    return inbox.coverage().hasMore() || handled + 1 < inbox.coverage().nextSequenceId();
  }

  /** Delivers the page, or its beginning if that and what it lacked are a pull's fill. */
  void deliver() {
    tellRestarts();
    for (Item item : items) {
      if (isFull() || !deliver(item)) {
        return;
      }
      handled = item.entry().sequenceId();
    }
    // Past deleted entries at the end as well.
    handled = Math.max(handled, inbox.coverage().nextSequenceId() - 1);
  }

  /**
   * An id that the device has is that of a copy which comes late or again; unless its conversation
   * began anew and has come only so far, which its head tells. What cannot be asked now is asked
   * with the conversation's next such entry: whoever finds it reads from the beginning.
   */
  private void tellRestarts() {
    Map<Identifier, Long> known = new LinkedHashMap<>();
    for (Item item : items) {
      if (item.reference() != null) {
        Identifier conversation = item.reference().conversation();
        Long position = positions.get(conversation);
        if (position != null && item.reference().sequenceId() <= position) {
          known.put(conversation, position);
        }
      }
    }
    if (known.isEmpty()) {
      return;
    }
    List<HeadResult> heads;
    try {
      heads = conversations.heads(spec.conversationStore(), known.keySet());
    } catch (TidelineException unasked) {
      return;
    }
    for (HeadResult result : heads) {
      Identifier conversation = result.timeline().identifier();
      long position = known.getOrDefault(conversation, 0L);
      TimelineHead head = result.head();
      if (head != null
          && head.lastSequenceId() < position
          && positions.isBeyond(conversation, head.lastSequenceId(), memberships())) {
        restart(conversation, position, head.lastSequenceId());
      }
    }
  }

  private void restart(Identifier conversation, long position, long last) {
    events.add(new InboxEvent.Restarted(spec.conversation(conversation), position, last));
    positions.forget(conversation);
    // Copies from before may stand for lost entries: all is read from the conversation.
    copies.keySet().removeIf(copy -> copy.conversation().equals(conversation));
  }

  /** Returns false if the pull is full or late before it came to the item. */
  private boolean deliver(Item item) {
    if (item.failure() != null) {
      events.add(new InboxEvent.Unreadable(item.entry(), item.failure()));
      return true;
    }
    if (item.reference() == null) {
      events.add(new InboxEvent.Own(item.entry()));
      return true;
    }
    return deliver(item.entry(), item.reference());
  }

  private boolean isFull() {
    return room() <= 0;
  }

  private int room() {
    return spec.limit() - events.size();
  }

  /** As {@link #deliver(Item)}, with all of the conversation that comes before it. */
  private boolean deliver(Entry entry, InboxReference reference) {
    Identifier conversation = reference.conversation();
    long id = reference.sequenceId();
    Membership membership = membership(conversation, id);
    long position = positions.seek(conversation, membership);
    while (position < id) {
      if (isFull()) {
        return false;
      }
      Entry copy = copies.get(InboxReference.copyOf(conversation, position + 1));
      if (copy == null) {
        long end = missingThrough(conversation, position, membership, id);
        if (taken.contains(conversation)) {
          events.add(new InboxEvent.Lost(conversation, position + 1, end));
          positions.moveTo(conversation, end);
          position = positions.seek(conversation, membership);
          continue;
        }
        if (!events.isEmpty() && isLate.getAsBoolean()) {
          return false;
        }
        Page page;
        try {
          page = gaps.read(conversation, position, end, room());
          sync.noteRead(conversation, position + 1);
        } catch (TidelineException e) {
          if (isTaken(conversation, e)) {
            taken.add(conversation);
            continue;
          }
          if (!sync.isLost(conversation, position + 1, e)) {
            throw e;
          }
          long lost = damagedThrough(conversation, position + 1, end);
          events.add(new InboxEvent.Damaged(conversation, position + 1, lost, e));
          positions.moveTo(conversation, lost);
          position = positions.seek(conversation, membership);
          continue;
        }
        if (positions.isRewound(conversation, position, page.coverage(), membership)) {
          long last = page.coverage().lastSequenceId();
          restart(conversation, position, last);
          membership = membership(conversation, id);
          position = positions.seek(conversation, membership);
          continue;
        }
        if (page.coverage().status() == CoverageStatus.TRIMMED) {
          // For his token, so is what came while he was away.
          membership = memberships().getOrDefault(conversation, membership);
          if (positions.seek(conversation, membership) > position) {
            position = positions.seek(conversation, membership);
            continue;
          }
        }
        if (page.coverage().nextSequenceId() == position + 1) {
          // Those who read after a write that was acknowledged see it; so it was not written. Or
          // it came after he left, and his token is not shown it.
          if (presentMemberships().getOrDefault(conversation, Membership.all()).includes(id)) {
            events.add(new InboxEvent.Unplaced(entry, reference, page.coverage().lastSequenceId()));
          }
          return true;
        }
        positions.read(
            conversation, position, membership, page.entries(), page.coverage(), events, events);
      } else {
        long next = position + 1;
        events.add(
            new InboxEvent.Delivered(conversation, withId(copy, next), InboxEvent.Source.INBOX));
        positions.moveTo(conversation, next);
      }
      position = positions.seek(conversation, membership);
    }
    return true;
  }

  /** What belongs to the user; asked only if the entry does not follow the device's last one. */
  private Membership membership(Identifier conversation, long id) {
    Long known = positions.get(conversation);
    if (known != null && id <= known + 1) {
      return Membership.all();
    }
    Membership told = memberships().get(conversation);
    if (told != null) {
      return told;
    }
    // Nobody says where it begins for the user: with the first that reached him.
    return known == null ? Membership.after(id - 1) : Membership.all();
  }

  private Map<Identifier, Membership> memberships() {
    if (memberships == null) {
      memberships = spec.conversations();
    }
    return memberships;
  }

  private Map<Identifier, Membership> presentMemberships() {
    memberships = null;
    return memberships();
  }

  /** A refusal alone may be a mistake in the policy, for which nothing must be given up. */
  private boolean isTaken(Identifier conversation, TidelineException failure) {
    return failure.code() == ErrorCode.PERMISSION_DENIED
        && !presentMemberships().containsKey(conversation);
  }

  /**
   * The last id that is missing before one that this page has or that does not belong to the user.
   * That may be a million ids with few entries, or none: a read is limited by entries alone.
   */
  private long missingThrough(
      Identifier conversation, long after, Membership membership, long last) {
    return copies.keySet().stream()
        .filter(copy -> copy.conversation().equals(conversation) && copy.sequenceId() > after)
        .mapToLong(copy -> copy.sequenceId() - 1)
        .reduce(Math.min(last, membership.endOfRangeAt(after)), Math::min);
  }

  /**
   * The last id before the first from which entries can be read again, or the end. Found by reading
   * from further and further away, then from the middle of what is left: ids may be a million
   * apart.
   *
   * @param from where a read meets damage
   */
  private long damagedThrough(Identifier conversation, long from, long end) {
    long damaged = from;
    long readable = end + 1;
    for (long step = 1; readable - damaged > step; step *= 2) {
      if (isReadable(conversation, damaged + step, end)) {
        readable = damaged + step;
      } else {
        damaged += step;
      }
    }
    while (readable - damaged > 1) {
      long middle = damaged + (readable - damaged) / 2;
      if (isReadable(conversation, middle, end)) {
        readable = middle;
      } else {
        damaged = middle;
      }
    }
    return readable - 1;
  }

  private boolean isReadable(Identifier conversation, long from, long end) {
    try {
      gaps.scan(conversation, from - 1, end, room());
      return true;
    } catch (TidelineException e) {
      if (e.code() == ErrorCode.CORRUPTION) {
        return false;
      }
      throw e;
    }
  }

  private static Entry withId(Entry copy, long sequenceId) {
    return new Entry(
        sequenceId,
        copy.appendTime(),
        copy.kind(),
        copy.message(),
        copy.revision(),
        copy.recalled(),
        copy.targetSequenceId(),
        copy.changeType());
  }
}
