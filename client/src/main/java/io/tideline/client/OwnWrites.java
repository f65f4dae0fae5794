package io.tideline.client;

import io.tideline.proto.v1.OwnWrite;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;

/**
 * The recent sends and read marks of each user. Their lists, badges and feeds name them, and so
 * show them before they are delivered.
 *
 * <p>Thread-safe.
 */
final class OwnWrites {

  /** Outlasts a delivery, also across a change of leaders. */
  static final long LIFE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Of one user; the server's limit. */
  static final int CONVERSATIONS_MAX = 100;

  static final int USERS_MAX = 50_000;

  private record User(String store, String name) {}

  private record Written(OwnWrite ids, long nanos) {}

  private final ClientClock clock;

  /** Users and their conversations, both with the oldest write first. Guarded by this. */
  private final SequencedMap<User, SequencedMap<Identifier, Written>> users = new LinkedHashMap<>();

  OwnWrites(ClientClock clock) {
    this.clock = clock;
  }

  void sent(TimelineKey conversation, String user, long sequenceId) {
    add(conversation, user, sequenceId, 0);
  }

  void read(TimelineKey conversation, String user, long sequenceId) {
    add(conversation, user, 0, sequenceId);
  }

  private synchronized void add(TimelineKey conversation, String name, long sent, long read) {
    long now = clock.nanoTime();
    User user = new User(conversation.store(), name);
    SequencedMap<Identifier, Written> own = users.getOrDefault(user, new LinkedHashMap<>());
    Written before = own.get(conversation.identifier());
    OwnWrite.Builder ids =
        before == null
            ? OwnWrite.newBuilder().setTimeline(WireValues.toWire(conversation.identifier()))
            : before.ids().toBuilder();
    ids.setSentSequenceId(Math.max(ids.getSentSequenceId(), sent))
        .setReadSequenceId(Math.max(ids.getReadSequenceId(), read));
    own.putLast(conversation.identifier(), new Written(ids.build(), now));
    while (own.size() > CONVERSATIONS_MAX || isOver(own.firstEntry().getValue(), now)) {
      own.pollFirstEntry();
    }
    users.putLast(user, own);
    while (users.size() > USERS_MAX
        || isOver(users.firstEntry().getValue().lastEntry().getValue(), now)) {
      users.pollFirstEntry();
    }
  }

  synchronized List<OwnWrite> of(String store, String user) {
    SequencedMap<Identifier, Written> own = users.get(new User(store, user));
    if (own == null) {
      return List.of();
    }
    long now = clock.nanoTime();
    return own.values().stream().filter(one -> !isOver(one, now)).map(Written::ids).toList();
  }

  private static boolean isOver(Written written, long nowNanos) {
    return nowNanos - written.nanos() > LIFE_NANOS;
  }
}
