package io.tideline.server.model;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.MergePartitionsRequest;
import io.tideline.proto.v1.MergePartitionsResponse;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.SplitPartitionResponse;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.model.Node.Answer;
import io.tideline.worlds.World;
import io.tideline.worlds.World.Retention;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.awaitility.Awaitility;

/**
 * Stores of three owners, and random calls to them. Step {@code i} of a seed draws from a {@link
 * Random} of its own, so a step does the same kind of thing whichever others are left out.
 */
final class ServerWorld {

  private static final List<SequenceMode> MODES =
      List.of(
          SequenceMode.SEQUENCE_MODE_DENSE,
          SequenceMode.SEQUENCE_MODE_MONOTONIC,
          SequenceMode.SEQUENCE_MODE_MANUAL);

  /**
   * Steps that are storms, and their likes: more than an unread count looks at, and in long runs
   * more than a conversation list does.
   */
  private static final Map<Integer, Integer> STORMS = Map.of(300, 1_100, 900, 10_100);

  private final Cluster cluster;
  private final long seed;

  /** Whose the stores are, one of each mode. */
  private final List<Owner> owners = new ArrayList<>();

  private final List<ModelStore> stores = new ArrayList<>();
  private final ModelWrites writes;
  private final ModelEdits edits;
  private final ModelMeta metas;
  private final ModelReads reads;
  private final ModelLists lists;
  private final StringBuilder told = new StringBuilder();

  ServerWorld(Cluster cluster, long seed) {
    this.cluster = cluster;
    this.seed = seed;
    this.writes = new ModelWrites(this::tell, cluster::now);
    this.edits = new ModelEdits(this::tell, cluster::now);
    this.metas = new ModelMeta(this::tell, cluster::now);
    this.reads = new ModelReads(this::tell);
    this.lists = new ModelLists(this::tell);
    Random random = new Random(seed);
    for (int place = 0; place < MODES.size(); place++) {
      owners.add(Owner.draw(seed * MODES.size() + place));
      stores.add(create(place, random));
    }
  }

  private ModelStore create(int place, Random random) {
    Owner owner = owners.get(place);
    ModelStore store =
        new ModelStore(
            List.of("dense", "monotonic", "manual").get(place),
            owner.type(),
            owner.timelines(),
            options(MODES.get(place), random));
    store.create(cluster.anyNode(random), random);
    return store;
  }

  private static StoreOptions options(SequenceMode mode, Random random) {
    // The limits of one of the engine's worlds: so small that they matter soon.
    Retention kept = World.draw(random.nextLong(), World.Size.TINY).retention();
    return StoreOptions.newBuilder()
        .setSequenceMode(mode)
        .setTtlMs(List.of(0L, 100_000L, 300_000L).get(random.nextInt(3)))
        .setRetentionMaxEntries(kept.rows() == Retention.UNLIMITED ? 0 : kept.rows())
        .setRetentionMaxBytes(kept.valueBytes() == Retention.UNLIMITED ? 0 : kept.valueBytes())
        .setDedupWindowMs(ModelStore.WINDOW_MILLIS)
        .build();
  }

  /** What the last step did, for people. */
  String told() {
    return told.toString();
  }

  private void tell(String what) {
    told.append(what.strip().replaceAll("\\s+", " ")).append("; ");
  }

  void step(int i) throws Exception {
    told.setLength(0);
    Random random = new Random(seed * 1_000_003 + i);
    random.nextInt(); // The first numbers of neighbouring seeds are alike.
    // The last store is MANUAL, and announces nothing.
    int place = random.nextInt(stores.size() - (STORMS.containsKey(i) ? 1 : 0));
    ModelStore store = stores.get(place);
    Owner owner = owners.get(place);
    ModelTimeline timeline = store.any(random);
    Node node = cluster.anyNode(random);
    tell(store.name() + "/" + timeline);
    int dice = random.nextInt(1_000);
    if (STORMS.containsKey(i)) {
      storm(node, place, timeline, STORMS.get(i), random);
    } else if (dice < 20) {
      waitSome(1 + random.nextInt(random.nextBoolean() ? 10_000 : 400_000), random);
    } else if (dice < 40) {
      switch (random.nextInt(6)) {
        case 0 -> split(node, store, timeline);
        case 1 -> merge(node, store, random);
        default -> tell(cluster.happen(random));
      }
    } else if (dice < 50) {
      alter(node, store, random);
    } else if (dice < 55) {
      drop(node, place, random);
    } else if (dice < 300) {
      write(node, place, timeline, random);
    } else if (dice < 330 && !store.isManual()) {
      writes.appendToSome(node, store, owner, random);
    } else if (dice < 360) {
      ModelStore conversations = stores.get(random.nextInt(2));
      ModelStore inboxes = stores.get(conversations == stores.getFirst() ? 1 : 0);
      writes.fanOut(node, conversations, inboxes, owner.message(random), random);
    } else if (dice < 430) {
      edits.update(node, store, timeline, timeline.anId(random), random);
    } else if (dice < 450) {
      edits.repeat(node, timeline, random);
    } else if (dice < 480) {
      edits.recall(node, store, timeline, timeline.anId(random), random);
    } else if (dice < 510) {
      edits.delete(node, store, timeline, timeline.anId(random), random);
    } else if (dice < 520) {
      edits.deleteEach(node, store, timeline, random);
      reads.latestAndHeads(node, store);
    } else if (dice < 540) {
      if (random.nextBoolean()) {
        // So that entries of different times lie on both sides of the mark.
        write(node, place, timeline, random);
        writeLater(node, place, timeline, random);
      }
      writes.trim(node, store, timeline, random);
      countAndCover(node, store, timeline);
    } else if (dice < 545) {
      writes.deleteTimeline(node, store, timeline);
      countAndCover(node, store, timeline);
    } else if (dice < 580) {
      metas.some(node, store, timeline, owner.message(random), random);
    } else if (dice < 620) {
      reads.get(node, store, timeline, timeline.anId(random));
    } else if (dice < 660) {
      countAndCover(node, store, timeline);
    } else if (dice < 730) {
      reads.scan(node, store, timeline, random);
    } else if (dice < 760) {
      reads.filter(node, store, timeline, random);
    } else if (dice < 805) {
      reads.sync(node, store, random);
    } else if (dice < 865) {
      discuss(place, timeline, random);
    } else if (dice < 875) {
      storm(node, place, timeline, 5 + random.nextInt(25), random);
    } else if (dice < 895) {
      lists.list(node, store, one -> writeLater(node, place, one, random), random);
    } else if (dice < 925) {
      reads.tail(node, store, random);
    } else if (dice < 950) {
      reads.latestAndHeads(node, store);
    } else if (dice < 955) {
      reads.removeCursors(node, store, timeline, random);
    } else {
      reads.cursors(node, store, timeline, random, cluster.now());
    }
  }

  /** Several edits of one new message. Edits that are drawn one by one rarely meet. */
  private void discuss(int place, ModelTimeline timeline, Random random) {
    ModelStore store = stores.get(place);
    Message call =
        owners.get(place).message(random).toBuilder()
            .putAllFields(new Contents(random).toolCall())
            .build();
    write(cluster.anyNode(random), store, timeline, call, random);
    long id = newest(timeline);
    for (int left = 2 + random.nextInt(8); left > 0; left--) {
      Node node = cluster.anyNode(random);
      // Deletes come last, because little can follow them.
      switch (random.nextInt(left > 2 ? 12 : 16)) {
        case 0, 1 -> edits.repeat(node, timeline, random);
        case 2, 3 -> reads.filter(node, store, timeline, random);
        case 4 -> edits.storm(node, store, timeline, id, 2 + random.nextInt(4));
        case 5, 12, 13 -> edits.recall(node, store, timeline, id, random);
        case 14 -> edits.delete(node, store, timeline, id, random);
        case 15 -> edits.pop(node, store, timeline, id, random);
        default -> edits.update(node, store, timeline, id, random);
      }
      reads.get(node, store, timeline, id);
    }
    lists.preview(cluster.anyNode(random), store, timeline, random);
  }

  /** Likes of a new message, and then the reads that must not take them for messages. */
  private void storm(Node node, int place, ModelTimeline timeline, int likes, Random random) {
    ModelStore store = stores.get(place);
    write(node, place, timeline, random);
    write(node, place, timeline, random);
    edits.storm(node, store, timeline, newest(timeline), likes);
    lists.preview(node, store, timeline, random);
    reads.unread(node, store, "r0");
    reads.scan(node, store, timeline, random);
  }

  /** The id of the message that was written last, or 1 if all writes were refused. */
  private static long newest(ModelTimeline timeline) {
    return timeline.messageIds.isEmpty() ? 1 : timeline.messageIds.getLast();
  }

  private void countAndCover(Node node, ModelStore store, ModelTimeline timeline) {
    reads.unread(node, store, "r0");
    if (!store.isManual()) {
      reads.scanByTime(node, store, timeline);
    }
  }

  private void write(Node node, int place, ModelTimeline timeline, Random random) {
    write(node, stores.get(place), timeline, owners.get(place).message(random), random);
  }

  private void write(
      Node node, ModelStore store, ModelTimeline timeline, Message message, Random random) {
    if (store.isManual()) {
      writes.put(node, store, timeline, message, random);
    } else {
      writes.append(node, store, timeline, message, random);
    }
  }

  private void writeLater(Node node, int place, ModelTimeline timeline, Random random) {
    waitSome(2, random);
    tell("to " + timeline.name);
    write(node, place, timeline, random);
  }

  private void waitSome(long millis, Random random) {
    tell("wait " + millis + " ms");
    cluster.advance(millis);
    for (ModelStore store : stores) {
      expire(store, random);
    }
  }

  /** A write in each partition tells it of the time, if it did not look at its clock by itself. */
  private void expire(ModelStore store, Random random) {
    store.expire(cluster.now());
    int place = stores.indexOf(store);
    for (ModelTimeline one :
        store.isSplit() ? store.timelines() : List.of(store.first(), store.last())) {
      write(cluster.anyNode(random), place, one, random);
    }
  }

  /** Splits the partition of a timeline, which begins the right part. */
  private void split(Node node, ModelStore store, ModelTimeline timeline) {
    List<PartitionStatus> partitions =
        node.admin()
            .listPartitions(ListPartitionsRequest.newBuilder().setStore(store.name()).build())
            .getPartitionsList();
    for (PartitionStatus one : partitions) {
      long id = one.getPartition().getPartitionId();
      Answer<SplitPartitionResponse> split =
          Answer.of(
              () ->
                  node.admin()
                      .splitPartition(
                          SplitPartitionRequest.newBuilder()
                              .setPartitionId(id)
                              .setSplitPoint(timeline.id)
                              .build()));
      if (split.reply() != null) {
        tell("split partition " + id);
        store.noteSplit();
      } else {
        split.refused(ERROR_REASON_OUT_OF_RANGE);
      }
    }
  }

  /** Merges two neighbours, once their copies have come to the same nodes. */
  private void merge(Node node, ModelStore store, Random random) {
    List<PartitionDescriptor> partitions =
        node.stores()
            .describeStore(DescribeStoreRequest.newBuilder().setName(store.name()).build())
            .getPartitionsList();
    if (partitions.size() == 1) {
      return;
    }
    int place = random.nextInt(partitions.size() - 1);
    MergePartitionsRequest request =
        MergePartitionsRequest.newBuilder()
            .setLeftPartitionId(partitions.get(place).getPartitionId())
            .setRightPartitionId(partitions.get(place + 1).getPartitionId())
            .build();
    tell("merge partitions " + request);
    Answer<MergePartitionsResponse> answer =
        Awaitility.await()
            .pollDelay(Duration.ZERO)
            .atMost(Duration.ofSeconds(60))
            .until(
                () -> Answer.of(() -> node.admin().mergePartitions(request)),
                merged -> merged.reply() == null || merged.reply().hasMerged());
    if (answer.reply() == null) {
      // The time of one is ahead, after a clock was wrong.
      answer.refused(ERROR_REASON_OUT_OF_RANGE);
    }
  }

  private void alter(Node node, ModelStore store, Random random) {
    StoreOptions altered = options(store.options().getSequenceMode(), random);
    tell("alter to " + altered);
    var unused =
        node.stores()
            .alterStore(
                AlterStoreRequest.newBuilder()
                    .setName(store.name())
                    .setOptions(altered)
                    .addUpdateFields("ttl_ms")
                    .addUpdateFields("retention_max_entries")
                    .addUpdateFields("retention_max_bytes")
                    .build());
    store.alter(altered);
    expire(store, random);
  }

  /** A store is dropped, and made anew under its name once its data is deleted. */
  private void drop(Node node, int place, Random random) {
    ModelStore store = stores.get(place);
    tell("drop and create anew");
    var unused =
        node.stores()
            .dropStore(
                DropStoreRequest.newBuilder()
                    .setName(store.name())
                    .setRequestId("drop " + random.nextLong())
                    .build());
    Node other = cluster.anyNode(random);
    Answer.of(
            () ->
                other
                    .stores()
                    .describeStore(DescribeStoreRequest.newBuilder().setName(store.name()).build()))
        .refused(ERROR_REASON_STORE_NOT_FOUND);
    ModelReads.entry(other, store, store.first(), 1).refused(ERROR_REASON_STORE_NOT_FOUND);
    assertThat(
            cluster
                .anyNode(random)
                .stores()
                .listStores(ListStoresRequest.getDefaultInstance())
                .getStoresList())
        .extracting(Store::getName)
        .hasSize(MODES.size() - 1)
        .doesNotContain(store.name());
    cluster.advance(Cluster.DROP_GRACE_MILLIS);
    stores.set(place, create(place, random));
    waitSome(1, random);
  }
}
