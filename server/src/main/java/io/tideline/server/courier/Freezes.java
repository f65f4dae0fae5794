package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.proto.v1.InterruptedRestore;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The conversations of a partition that are restored in place. The walk and the news find them, so
 * health reads nothing.
 *
 * <p>Threading: the courier's thread, but for {@link #idleSince}.
 */
final class Freezes {
  /** Each is read at every tick. The walk finds the others again when these have ended. */
  private static final int CONVERSATIONS_MAX = 100;

  private final Source source;
  private final Map<ByteString, InterruptedRestore> known = new ConcurrentHashMap<>();
  private boolean hasLeftOut;

  Freezes(Source source) {
    this.source = source;
  }

  /** Reads whether a conversation is frozen now. */
  void look(ByteString name, Step step) throws IOException {
    ReadView view = step.view(source);
    byte[] key = name.toByteArray();
    Optional<Long> lastStep = ConversationRecords.restoreStepMillis(view, key);
    if (lastStep.isEmpty()) {
      known.remove(name);
    } else if (known.size() < CONVERSATIONS_MAX || known.containsKey(name)) {
      known.put(
          name,
          InterruptedRestore.newBuilder()
              .setStore(source.route.store().name())
              .setPartitionId(source.partitionId)
              .setTimeline(TimelineId.newBuilder().addAllFields(IdentifierCodec.decode(key)))
              .setLastStepMs(lastStep.get())
              .setCleared(
                  ConversationRecords.state(view, key)
                      .filter(state -> state.getRestoring().getCleared())
                      .isPresent())
              .build());
    } else {
      hasLeftOut = true;
    }
  }

  /** Reads the known ones again, because news may be incomplete. */
  void tick(Step step) {
    for (ByteString name : List.copyOf(known.keySet())) {
      try {
        look(name, step);
      } catch (IOException | RuntimeException e) {
        source.failed(e, step);
      }
    }
    if (hasLeftOut && known.size() <= CONVERSATIONS_MAX / 2) {
      hasLeftOut = false;
      source.walk.hurry(step);
    }
  }

  /** Those whose last step was no later than a time. Any thread. */
  List<InterruptedRestore> idleSince(long millis) {
    return known.values().stream().filter(one -> one.getLastStepMs() <= millis).toList();
  }
}
