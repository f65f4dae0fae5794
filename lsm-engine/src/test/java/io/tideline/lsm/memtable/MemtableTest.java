package io.tideline.lsm.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.memory.MemoryPool;
import io.tideline.lsm.row.GroupSource;
import io.tideline.lsm.row.Heads;
import io.tideline.lsm.row.InternalKey;
import io.tideline.lsm.row.KeyHash;
import io.tideline.lsm.row.RowSource;
import io.tideline.lsm.testing.Seeds;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MemtableTest {

  private static final long HASH_SEED = 42;
  private static final byte[] T = {1, 2, 3};
  private static final long HASH = KeyHash.of(InternalKey.TIMELINES, T, HASH_SEED);

  private final MemoryPool pool = new MemoryPool(64 << 20);
  private final Memtable memtable = new Memtable(pool, 1, HASH_SEED);

  @AfterEach
  void everySlabComesBack() {
    memtable.release();
    assertThat(pool.usedBytes()).isZero();
    pool.close();
  }

  private void apply(WriteBatch batch) {
    assertThat(memtable.reserve(batch)).isTrue();
    memtable.apply(batch, change -> Heads.NONE);
  }

  private static WriteBatch batch() {
    return new WriteBatch().clear(new LogPosition(1, 1));
  }

  private RowSource rows(int limit) {
    RowSource rows = memtable.rows(HASH, InternalKey.TIMELINES, T, limit);
    assertThat(rows).isNotNull();
    return rows;
  }

  /** Ordered and unordered, cold and hot: every seek and walk equals that of a sorted map. */
  @Test
  void seeksAndWalksLikeASortedMap() throws Exception {
    long seed = Seeds.seedOr(3);
    SplittableRandom random = new SplittableRandom(seed);
    TreeMap<Long, Byte> model = new TreeMap<>();
    for (int i = 0; i < 400; i++) {
      long id = random.nextInt(3) == 0 ? i * 2L : random.nextInt(800);
      byte value = (byte) random.nextInt();
      apply(batch().put(T, id, 1000 + i, 0, new byte[] {value}));
      model.put(id, value);
      if (i < 40 || i % 40 == 0) {
        assertSameWalks(model, random, seed);
      }
    }
  }

  private void assertSameWalks(TreeMap<Long, Byte> model, SplittableRandom random, long seed)
      throws Exception {
    RowSource rows = rows(memtable.limit());
    for (int i = 0; i < 20; i++) {
      long at = random.nextInt(-5, 810);
      List<Long> forward = new ArrayList<>();
      byte[] value = new byte[1];
      for (boolean more = rows.seekGE(at); more; more = rows.next()) {
        forward.add(rows.sequenceId());
        rows.copyValue(value, 0);
        assertThat(value[0]).as(Seeds.describe(seed)).isEqualTo(model.get(rows.sequenceId()));
      }
      assertThat(forward).isEqualTo(List.copyOf(model.tailMap(at).keySet()));
      List<Long> backward = new ArrayList<>();
      for (boolean more = rows.seekLT(at); more; more = rows.prev()) {
        backward.add(rows.sequenceId());
      }
      assertThat(backward).isEqualTo(List.copyOf(model.headMap(at, false).descendingKeySet()));
    }
    rows.close();
  }

  @Test
  void aLimitHidesEverythingWrittenAfterIt() throws Exception {
    List<Integer> limits = new ArrayList<>();
    for (int id = 1; id <= 60; id++) {
      apply(batch().append(T, id, id * 10L, 0, new byte[] {(byte) id}));
      limits.add(memtable.limit());
    }
    apply(batch().put(T, 5, 1, 0, new byte[] {99}).delete(T, 6).trim(T, 3));
    for (int i = 0; i < limits.size(); i++) {
      TimelineHead head = memtable.head(HASH, T, limits.get(i));
      assertThat(head)
          .isEqualTo(
              new TimelineHead(i + 1, TimelineHead.NOTHING_TRIMMED, i + 1, 0, (i + 1) * 10L));
      RowSource rows = rows(limits.get(i));
      assertThat(rows.seekLT(Long.MAX_VALUE)).isTrue();
      assertThat(rows.sequenceId()).isEqualTo(i + 1);
      byte[] value = new byte[1];
      assertThat(rows.seekGE(Math.min(5, i + 1))).isTrue();
      rows.copyValue(value, 0);
      assertThat(value[0]).isEqualTo((byte) Math.min(5, i + 1));
    }
    assertThat(memtable.head(HASH, T, memtable.limit()).trimmedThrough()).isEqualTo(3);
    assertThat(memtable.rows(HASH, InternalKey.TIMELINES, T, 1)).isNull();
  }

  /** Beyond the count of elements that a node keeps, too. A jump is no older version of a row. */
  @Test
  void longChainsOfAppendsAndMarksAreWalkedAtEveryLimit() throws Exception {
    SplittableRandom random = new SplittableRandom(Seeds.seedOr(4));
    List<Integer> limits = new ArrayList<>();
    List<Long> ids = new ArrayList<>();
    for (long id = 1; id <= Layout.ELEMENTS_MAX + 20; id++) {
      apply(batch().append(T, id, id, 0, new byte[] {(byte) id}));
      if (random.nextInt(5) == 0) {
        apply(batch().trim(T, 0));
      }
      limits.add(memtable.limit());
      ids.add(id);
      assertWalks(memtable.limit(), ids);
    }
    for (int i = 0; i < limits.size(); i += 7) {
      assertWalks(limits.get(i), ids.subList(0, i + 1));
    }
  }

  private void assertWalks(int limit, List<Long> ids) throws Exception {
    List<Long> found = new ArrayList<>();
    try (RowSource rows = rows(limit)) {
      rows.expectBackward(ids.size() % 2 == 0 ? 21 : Integer.MAX_VALUE);
      for (boolean more = rows.seekLT(Long.MAX_VALUE); more; more = rows.prev()) {
        found.add(rows.sequenceId());
      }
      assertThat(found).isEqualTo(ids.reversed());
    }
    found.clear();
    try (RowSource rows = rows(limit)) {
      for (boolean more = rows.seekGE(1); more; more = rows.next()) {
        found.add(rows.sequenceId());
      }
      assertThat(found).isEqualTo(ids);
    }
  }

  @Test
  void expiredRowsOfAHotTimelineAreSkippedInOneStep() throws Exception {
    for (int id = 1; id <= 5_000; id++) {
      apply(batch().append(T, id, id, 0, new byte[0]));
    }
    RowSource rows = rows(memtable.limit());
    assertThat(rows.seekGE(1)).isTrue();
    assertThat(rows.skipOlder(4_321)).isTrue();
    assertThat(rows.sequenceId()).isEqualTo(4_321);
  }

  /** A tombstone has no time, so the search must not take it for an expired row. */
  @Test
  void noLiveRowIsSkippedWhileTheFirstDeletionOfItsTimelineIsApplied() throws Exception {
    try (ExecutorService reader = Executors.newSingleThreadExecutor()) {
      for (int trial = 0; trial < 200; trial++) {
        byte[] timeline = {(byte) trial};
        WriteBatch appends = batch();
        for (int id = 1; id <= 100; id++) {
          appends.append(timeline, id, id, 0, new byte[0]);
        }
        apply(appends);
        long hash = KeyHash.of(InternalKey.TIMELINES, timeline, HASH_SEED);
        RowSource rows = memtable.rows(hash, InternalKey.TIMELINES, timeline, memtable.limit());
        assertThat(rows).isNotNull();
        CountDownLatch reading = new CountDownLatch(1);
        AtomicBoolean isDeleted = new AtomicBoolean();
        Future<Long> farthest =
            reader.submit(
                () -> {
                  long id = 0;
                  reading.countDown();
                  while (!isDeleted.get() && rows.seekGE(1) && rows.skipOlder(90)) {
                    id = Math.max(id, rows.sequenceId());
                  }
                  return id;
                });
        reading.await();
        apply(batch().delete(timeline, 90));
        isDeleted.set(true);
        assertThat(farthest.get()).isLessThanOrEqualTo(90);
      }
    }
  }

  /** In a list without heights this takes many minutes. */
  @ParameterizedTest
  @ValueSource(strings = {"rising, trimmed", "falling", "both ways"})
  @Timeout(30)
  void aRowOfAHotTimelineIsFoundInAFewSteps(String order) throws Exception {
    int count = 100_000;
    for (int i = 1; i <= count; i++) {
      boolean rises = order.startsWith("rising") || (order.equals("both ways") && i % 2 == 0);
      long id = rises ? i : -i;
      apply(batch().put(T, id, i, 0, new byte[0]));
      if (order.endsWith("trimmed")) {
        apply(batch().trim(T, id - 10));
      }
    }
    RowSource rows = rows(memtable.limit());
    assertThat(rows.seekGE(Long.MIN_VALUE)).isTrue();
    long first = rows.sequenceId();
    assertThat(rows.seekLT(Long.MAX_VALUE)).isTrue();
    long span = rows.sequenceId() - first + 1;
    for (long i = 0; i < count; i++) {
      assertThat(rows.seekGE(first + i * 7919 % span)).isTrue();
    }
  }

  @Test
  void groupsComeInKeyOrderWhateverTheKeys() throws Exception {
    SplittableRandom random = new SplittableRandom(Seeds.seedOr(8));
    TreeSet<byte[]> model = new TreeSet<>(Arrays::compareUnsigned);
    for (int i = 0; i < 3_000; i++) {
      // Long common prefixes, prefixes of each other, zero and high bytes.
      byte[] key = new byte[1 + random.nextInt(20)];
      for (int k = 12; k < key.length; k++) {
        key[k] = (byte) (random.nextInt(4) - 1);
      }
      key[0] = (byte) random.nextInt(3);
      model.add(key);
      apply(batch().append(key, i + 1, 1, 0, new byte[0]));
      if (i >= 1_000 && i % 400 < 2) { // After many new keys, and after one.
        assertGroups(model);
      }
    }
    assertGroups(model);
  }

  /**
   * Keys that leave a long common prefix one by one, and many that go all the way: each closer look
   * of the sort tells few of them apart.
   */
  @ParameterizedTest
  @CsvSource({
    "97, 6, " + WriteBatch.KEY_BYTES_MAX,
    "0, 7, " + WriteBatch.KEY_BYTES_MAX,
    "255, 1, 300",
    "97, 6, 60"
  })
  void laddersOfKeysComeInOrderWithLittleMemory(int filler, int rungBytes, int keyBytesMax)
      throws Exception {
    SplittableRandom random = new SplittableRandom(Seeds.seedOr(9));
    TreeSet<byte[]> model = new TreeSet<>(Arrays::compareUnsigned);
    int rungs = keyBytesMax / rungBytes;
    for (int i = 0; i < rungs + 500; i++) {
      byte[] key = new byte[i < rungs ? 1 + i * rungBytes : keyBytesMax - random.nextInt(3)];
      Arrays.fill(key, (byte) filler);
      for (int k = key.length - (i < rungs ? 1 : 2); k < key.length; k++) {
        key[k] += (byte) random.nextInt(-8, 9);
      }
      model.add(key);
      apply(batch().append(key, i + 1, 1, 0, new byte[0]));
    }
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    try (GroupSource groups = memtable.groups(memtable.limit())) {
      assertThat(groups.seek(null)).isTrue();
    }
    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(4 << 20);
    assertGroups(model);
  }

  @Test
  void aWalkDoesNotSortTheKeysOfOtherSpaces() throws Exception {
    apply(batch().putRecord(1, new byte[] {7}, new byte[0], WriteBatch.NEVER));
    for (int i = 0; i < 1_000; i++) {
      apply(
          batch()
              .putRecord(2, new byte[] {(byte) i, (byte) (i >> 8)}, new byte[0], WriteBatch.NEVER));
    }

    try (GroupSource groups = new MemoryOnly().call(() -> memtable.groups(1, memtable.limit()))) {
      assertThat(groups.seek(null)).isTrue();
      assertThat(groups.key()).containsExactly(1, 7);
      assertThat(groups.next()).isFalse();
    }
  }

  private void assertGroups(TreeSet<byte[]> model) throws Exception {
    List<byte[]> found = new ArrayList<>();
    try (GroupSource groups = memtable.groups(memtable.limit())) {
      for (boolean more = groups.seek(null); more; more = groups.next()) {
        found.add(InternalKey.userKey(groups.key()));
      }
      byte[] middle = List.copyOf(model).get(model.size() / 2);
      assertThat(groups.seek(InternalKey.of(InternalKey.TIMELINES, middle))).isTrue();
      assertThat(InternalKey.userKey(groups.key())).isEqualTo(middle);
    }
    // One by one: containsExactly compares each with all others.
    assertThat(found.size()).isEqualTo(model.size());
    int at = 0;
    for (byte[] expected : model) {
      assertThat(found.get(at)).as("key %d", at).isEqualTo(expected);
      at++;
    }
  }

  @Test
  void aReservationThatFailsChangesNothing() {
    WriteBatch large = batch();
    for (int i = 0; i < 8; i++) {
      large.append(T, i + 1, 1, 0, new byte[WriteBatch.VALUE_BYTES_MAX]);
    }
    Memtable other = new Memtable(pool, 2, HASH_SEED);
    other.apply(large, change -> Heads.NONE);
    long used = pool.usedBytes();
    assertThat(memtable.reserve(large)).isFalse();
    assertThat(memtable.isEmpty()).isTrue();
    assertThat(pool.usedBytes()).isEqualTo(used);
    other.release();
    assertThat(memtable.reserve(large)).isTrue();
  }

  /**
   * Keys and values of every length up to the limits, few and many at once, of new and of known
   * timelines, in pools that many of them exceed: each is written whole, and what is expected is
   * enough.
   */
  @Test
  void batchesOfAnyShapeFindTheMemoryTheyNeed() {
    SplittableRandom random = new SplittableRandom(Seeds.seedOr(11));
    long id = 0;
    int exceeded = 0;
    for (int round = 0; round < 60; round++) {
      try (MemoryPool small = new MemoryPool(MemoryPool.BYTES_MIN << random.nextInt(6))) {
        Memtable table = new Memtable(small, 1, HASH_SEED);
        // Every second time one that leaves nearly as much free at the end of each slab.
        int keyBytes =
            random.nextBoolean()
                ? 1 + random.nextInt(WriteBatch.KEY_BYTES_MAX)
                : MemoryPool.SLAB_BYTES / random.nextInt(4, 100);
        int valueBytes = random.nextInt(1 << random.nextInt(1, 14));
        for (int batches = 0; batches < 4; batches++) {
          WriteBatch batch = batch();
          for (int n = random.nextInt(1, 1 << random.nextInt(1, 11)); n > 0; n--) {
            byte[] key = new byte[random.nextInt(4) == 0 ? 1 + random.nextInt(keyBytes) : keyBytes];
            key[0] = (byte) random.nextInt();
            key[key.length / 2] = (byte) random.nextInt();
            batch.append(key, ++id, 1, 0, new byte[valueBytes]);
            batch.putRecord(1, key, new byte[20], WriteBatch.NEVER);
          }
          long before = table.bytes();
          long expected = table.expectedBytes(batch);
          table.reserve(batch);
          table.apply(batch, change -> Heads.NONE);
          exceeded += table.bytes() - before > expected ? 1 : 0;
        }
        table.release();
        assertThat(small.usedBytes()).isZero();
      }
    }
    assertThat(exceeded).isZero();
  }
}
