package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.MemberList;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.server.command.delivery.ReactionSweep;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Gathers what the courier writes to a conversation partition into one log entry a second. */
final class Settlements {
  private static final long INTERVAL_MILLIS = 1_000;
  private static final int COMMANDS_MAX = 1_000;

  /** Of each kind, while the partition takes no writes. The walk finds again what is dropped. */
  private static final int WAITING_MAX = 20_000;

  private final long partitionId;
  private final LinkedHashMap<ByteString, Progress> settled = new LinkedHashMap<>();
  private final LinkedHashSet<ByteString> expired = new LinkedHashSet<>();

  /** Writes that go through a further part of a conversation's members or reactions. */
  private final LinkedHashSet<ConversationWrite> parts = new LinkedHashSet<>();

  /** They go first: after a settlement, nothing would tell of these users again. */
  private final LinkedHashSet<ConversationWrite> forgotten = new LinkedHashSet<>();

  private boolean isInFlight;
  private boolean isUrgent;
  private boolean hasFailed;

  /** Whether the last write was such a part. That takes turns with the rest. */
  private boolean wasPart;

  private long dueMillis = Long.MIN_VALUE;

  Settlements(long partitionId) {
    this.partitionId = partitionId;
  }

  void settle(ByteString conversation, Progress progress, boolean atOnce) {
    if (settled.size() < WAITING_MAX) {
      settled.put(conversation, progress);
    }
    isUrgent |= atOnce || settled.size() >= COMMANDS_MAX;
  }

  boolean willSettle(ByteString conversation) {
    return settled.containsKey(conversation);
  }

  void expire(ByteString conversation) {
    if (expired.size() < WAITING_MAX) {
      expired.add(conversation);
    }
    isUrgent = true;
  }

  /** Asks for the next part of all that a conversation does in parts. */
  void goOn(ByteString conversation, ConversationState state) {
    if (state.getActive().hasNextUser()) {
      indexMembers(conversation);
    }
    if (state.getEnded().hasNextUser()) {
      addPart(to(conversation).setEndFurther(true));
    }
    if (ReactionSweep.isDue(state)) {
      addPart(to(conversation).setSweepReactions(true));
    }
  }

  void indexMembers(ByteString conversation) {
    addPart(to(conversation).setIndexMembers(true));
  }

  private void addPart(ConversationWrite.Builder write) {
    if (parts.size() < WAITING_MAX) {
      parts.add(write.build());
    }
    isUrgent = true;
  }

  void forget(ByteString conversation, List<NamedMember> members) {
    forgotten.add(
        to(conversation).setForget(MemberList.newBuilder().addAllMembers(members)).build());
    isUrgent = true;
  }

  private boolean isEmpty() {
    return settled.isEmpty() && expired.isEmpty() && forgotten.isEmpty() && parts.isEmpty();
  }

  void sendIfDue(Step step) {
    if (isInFlight || isEmpty() || (step.nowMillis < dueMillis && (!isUrgent || hasFailed))) {
      return;
    }
    List<ConversationWrite> writes = forgotten.isEmpty() ? take() : List.of(forgotten.getFirst());
    isInFlight = true;
    isUrgent = !isEmpty();
    dueMillis = step.nowMillis + INTERVAL_MILLIS;
    Mailbox mailbox = step.mailbox;
    var _ =
        step.cluster
            .write(partitionId, writes)
            .whenComplete(
                (isApplied, defect) ->
                    mailbox.post(_ -> answered(writes.getFirst(), isApplied, defect)));
  }

  private List<ConversationWrite> take() {
    // Alone in its log entry: a full disk refuses it, but takes the others.
    wasPart = !parts.isEmpty() && (!wasPart || (settled.isEmpty() && expired.isEmpty()));
    if (wasPart) {
      return List.of(parts.removeFirst());
    }
    List<ConversationWrite> writes = new ArrayList<>();
    for (int i = 0; i < COMMANDS_MAX && !settled.isEmpty(); i++) {
      Map.Entry<ByteString, Progress> next = settled.pollFirstEntry();
      writes.add(to(next.getKey()).setSettle(next.getValue().toSettlement()).build());
    }
    for (int i = 0; i < COMMANDS_MAX && !expired.isEmpty(); i++) {
      writes.add(to(expired.removeFirst()).setExpire(true).build());
    }
    return writes;
  }

  private void answered(
      ConversationWrite first, @Nullable Boolean isApplied, @Nullable Throwable defect) {
    if (defect != null) {
      throw new IllegalStateException("a defect while settling partition " + partitionId, defect);
    }
    isInFlight = false;
    hasFailed = !Boolean.TRUE.equals(isApplied);
    if (!hasFailed && first.hasForget()) {
      forgotten.remove(first);
    }
  }

  private static ConversationWrite.Builder to(ByteString conversation) {
    return ConversationWrite.newBuilder().setConversation(conversation);
  }
}
