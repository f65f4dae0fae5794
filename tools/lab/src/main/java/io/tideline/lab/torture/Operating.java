package io.tideline.lab.torture;

import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.IndexSchema;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * What an operator does beside the {@link SteadyChat}: creates, alters and drops stores and
 * indexes, and splits, merges and moves the chat's partitions.
 *
 * <p>Threading: each step belongs to one actor.
 */
final class Operating {

  private static final String PASSING = "passing-";
  private static final Duration STORE_PAUSE = Duration.ofSeconds(12);
  private static final Duration RESHAPE_PAUSE = Duration.ofSeconds(30);
  private static final Duration REINDEX_PAUSE = Duration.ofMinutes(3);

  /** A store of the chat is split up to so many, so that their number does not drift. */
  private static final int PARTITIONS_MAX = 3;

  /** Many times the nodes' grace. */
  private static final int DELETE_SECONDS_MAX = 120;

  private static final IndexSchema WIDER_INDEX =
      IndexSchema.builder().text("text").keyword("sender").build();

  /** The life of a passing store, a step at a time. */
  private enum Stage {
    CREATE,
    INDEX,
    LIMIT,
    DROP_INDEX,
    DROP
  }

  private final TortureCluster cluster;
  private final TidelineClient client;
  private final Tally tally;
  private final Random random;
  private final Consumer<String> diary;
  private Stage next = Stage.CREATE;
  private long stores;
  private long reshapes;
  private boolean isIndexWide;

  Operating(
      TortureCluster cluster,
      TidelineClient client,
      Tally tally,
      long seed,
      Consumer<String> diary) {
    this.cluster = cluster;
    this.client = client;
    this.tally = tally;
    this.random = new Random(seed);
    this.diary = diary;
  }

  void start(Actors actors) {
    actors.start("stores", STORE_PAUSE, this::changeStore);
    actors.start("partitions", RESHAPE_PAUSE, this::reshape);
    actors.start("index", REINDEX_PAUSE, this::reindex);
  }

  private void changeStore() {
    Stage stage = next;
    // After a step that fails nobody knows what there is.
    next = Stage.DROP;
    switch (stage) {
      case CREATE -> {
        var _ = client.stores().create(SteadyChat.spec(PASSING + ++stores).build());
        tally.add("stores_created", 1);
        write();
      }
      case INDEX ->
          alter(StoreAlteration.builder().messageIndex(WIDER_INDEX).metaIndex(SteadyChat.INDEX));
      case LIMIT -> alter(StoreAlteration.builder().ttl(STORE_PAUSE).retentionMaxEntries(1));
      case DROP_INDEX -> alter(StoreAlteration.builder().dropIndex(IndexKind.MESSAGES));
      case DROP -> drop(PASSING);
    }
    next = Stage.values()[(stage.ordinal() + 1) % Stage.values().length];
  }

  private void alter(StoreAlteration.Builder alteration) {
    var _ = client.stores().alter(PASSING + stores, alteration.build());
    tally.add("alters", 1);
    write();
  }

  /** Into both partitions. */
  private void write() {
    for (long timeline : List.of(0L, (long) SteadyChat.TIMELINES)) {
      TimelineKey key = TimelineKey.of(PASSING + stores, timeline);
      var _ = client.append(key, Message.of("text", "hello"));
      var _ = client.meta().put(key, Message.of("text", "topic"));
    }
  }

  /**
   * Drops a store if it is there, and waits until its name is free.
   *
   * @throws IllegalStateException if that does not happen
   */
  void delete(String store) throws InterruptedException {
    drop(store);
    for (int seconds = 0;
        client.stores().listWithDropped().stream().anyMatch(one -> one.name().equals(store));
        seconds++) {
      if (seconds == DELETE_SECONDS_MAX) {
        throw new IllegalStateException(
            "store " + store + " is not deleted " + seconds + " s after its drop");
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }

  /** Drops the stores whose names begin so. */
  private void drop(String prefix) {
    for (StoreInfo store : client.stores().list()) {
      if (store.name().startsWith(prefix)) {
        try {
          var _ = client.stores().drop(store.name());
        } catch (TidelineException e) {
          // An attempt whose answer was lost may have done it.
          if (e.code() != ErrorCode.STORE_NOT_FOUND) {
            throw e;
          }
        }
        tally.add("stores_dropped", 1);
      }
    }
  }

  private void reindex() {
    isIndexWide = !isIndexWide;
    IndexSchema schema = isIndexWide ? WIDER_INDEX : SteadyChat.INDEX;
    var _ =
        client
            .stores()
            .alter(
                SteadyChat.CONVERSATIONS, StoreAlteration.builder().messageIndex(schema).build());
    tally.add("alters", 1);
  }

  private void reshape() throws InterruptedException {
    String store = random.nextBoolean() ? SteadyChat.CONVERSATIONS : SteadyChat.INBOXES;
    PartitionChanges changes = cluster.changes(store, diary);
    if (cluster.size() > Torture.COPIES && ++reshapes % 3 == 0) {
      tally.add("moves", changes.move(random.nextInt()) ? 1 : 0);
    } else if (client.stores().describe(store).partitions().size() < PARTITIONS_MAX) {
      Identifier point = Identifier.of((long) random.nextInt(SteadyChat.TIMELINES));
      tally.add("splits", changes.split(point) ? 1 : 0);
    } else {
      tally.add("merges", changes.merge(random.nextInt()) ? 1 : 0);
    }
    changes.findings().forEach(tally::find);
  }
}
