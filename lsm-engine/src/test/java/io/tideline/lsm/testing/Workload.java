package io.tideline.lsm.testing;

import io.tideline.lsm.LogPosition;
import io.tideline.lsm.RetentionRule;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.worlds.Visitor;
import io.tideline.worlds.World;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The batches of a {@link World}, each drawn knowing the model it is applied to, so that an engine
 * must accept it; with a {@link RetentionRule}, put into effect as an owner does it.
 */
public final class Workload {

  /** Appends to a timeline between two looks at its rule. */
  private static final int LOOK_EVERY = 16;

  private static final int RECORD_KEYS = 40;

  /** Ids of a clock have so many bits below the milliseconds. */
  private static final int CLOCK_BITS = 20;

  private static final long MANUAL_START = -1L << 62;

  /** How far a clock is ahead that is wrong: some 35 years. */
  private static final long AHEAD_MILLIS = 1L << 40;

  /** A batch among the first, so that most rows are newer. */
  private static final int AHEAD_BATCHES_MAX = 10;

  /** How old history is at most, in a world without a TTL; else three times the TTL. */
  private static final long HISTORY_MILLIS = 300_000;

  /** One in so many batches erases. */
  private static final int BATCHES_PER_ERASURE = 24;

  private final World world;
  private final Visitor visitor;
  private final RetentionRule retention;
  private final SplittableRandom random;
  private final ModelStore model;

  /** Decides on erasures; null in a world without them. */
  private @Nullable SplittableRandom erasures;

  /** Log index of the batch whose rows have the times of a clock that is ahead; 0 for none. */
  private final long aheadIndex;

  private final SplittableRandom clocks;

  /** Whether rows have their own, older times. */
  private boolean isHistory;

  private long index;
  private long millis = 1_000_000;

  /** When one of the last rows was written. */
  private long someMillis;

  public Workload(World world, ModelStore model) {
    this.world = world;
    visitor = new Visitor(world);
    retention = new RetentionRule(world.retention().rows(), world.retention().valueBytes());
    this.model = model;
    random = new SplittableRandom(world.seed());
    // A source of its own: a seed's other rows do not depend on it.
    clocks = new SplittableRandom(world.seed() * 41);
    aheadIndex = clocks.nextInt(4) == 0 ? 1 + clocks.nextInt(AHEAD_BATCHES_MAX) : 0;
    erasures = world.edits() ? new SplittableRandom(world.seed() * 43) : null;
  }

  /** In one world of four, rows have their own times from now on. */
  public Workload sometimesHistory() {
    isHistory = aheadIndex == 0 && clocks.nextInt(3) == 0;
    return this;
  }

  /** Whether some rows are far in the future. */
  public boolean isAheadOnce() {
    return aheadIndex > 0;
  }

  /** Everything in small measure, see {@link World#mixed}. */
  public Workload(long seed, ModelStore model, int timelines, int valueBytesMax) {
    this(World.mixed(seed, timelines, valueBytesMax), model);
  }

  /** For tests in which no batch may wait for the disk, as erasures do. */
  public Workload withoutErasures() {
    erasures = null;
    return this;
  }

  /** Draws the next batch and applies it to the model. */
  public WriteBatch next() {
    WriteBatch batch = new WriteBatch().clear(new LogPosition(++index, 1 + index / 100));
    if (world.idleMillis() > 0 && random.nextInt(20) == 0) {
      millis += random.nextLong(world.idleMillis());
    }
    boolean erases = erasures != null && erasures.nextInt(BATCHES_PER_ERASURE) == 0;
    if (erases) {
      erase(batch, Objects.requireNonNull(erasures));
    }
    int ops = erases ? 0 : 1 + random.nextInt(world.changesMax());
    for (int i = 0; i < ops; i++) {
      WriteBatch one = new WriteBatch().clear(batch.position());
      addOperation(one);
      // One by one, so that the next operation is drawn knowing this one.
      for (int change = 0; change < one.size(); change++) {
        copy(one, change, batch);
      }
      model.apply(one);
    }
    if (random.nextInt(10) == 0) {
      batch.configuration(new byte[] {(byte) index, (byte) (index >>> 8)});
    }
    batch.time(millis);
    if (world.ttlMillis() > 0 && random.nextInt(25) == 0) {
      // Often exactly the time of a row: whether that one goes is where one is easily wrong.
      long before = millis - random.nextLong(world.ttlMillis());
      batch.expireBefore(random.nextBoolean() ? before : Math.min(someMillis, millis));
    }
    model.apply(
        new WriteBatch()
            .clear(batch.position())
            .time(batch.timeMillis())
            .expireBefore(batch.expireBeforeMillis()));
    byte[] configuration = batch.configuration();
    if (configuration != null) {
      model.apply(new WriteBatch().clear(batch.position()).configuration(configuration));
    }
    return batch;
  }

  /** Whole keys and beginnings of keys, and at times a record that an erased key gets anew. */
  private void erase(WriteBatch batch, SplittableRandom chooser) {
    for (int left = 1 + chooser.nextInt(3); left > 0; left--) {
      byte[] key = anyKey(chooser);
      batch.erase(chooser.nextInt(4) == 0 ? Arrays.copyOf(key, Math.max(1, key.length - 1)) : key);
    }
    if (world.records() && chooser.nextBoolean()) {
      batch.putRecord(chooser.nextInt(3), batch.key(0), value(), WriteBatch.NEVER);
    }
    model.apply(batch);
  }

  /** Adds change {@code i} of a batch to another. */
  public static void copy(WriteBatch from, int i, WriteBatch to) {
    byte[] key = from.key(i);
    long id = from.sequenceId(i);
    long time = from.timestampMillis(i);
    switch (from.type(i)) {
      case APPEND -> to.append(key, id, time, from.tag(i), from.value(i));
      case PUT -> to.put(key, id, time, from.tag(i), from.value(i));
      case DELETE -> to.delete(key, id);
      case TRIM -> to.trim(key, id);
      case DELETE_TIMELINE -> to.deleteTimeline(key);
      case RAISE_EPOCH -> to.raiseEpoch(key, id);
      case PUT_RECORD -> to.putRecord(from.tag(i), key, from.value(i), time);
      case DELETE_RECORD -> to.deleteRecord(from.tag(i), key);
      case ERASE -> to.erase(key);
    }
  }

  private void addOperation(WriteBatch batch) {
    millis += random.nextInt(20);
    byte[] timeline = world.key(visitor.next(random));
    Optional<TimelineHead> head = model.head(timeline);
    int choice = random.nextInt(100);
    if (choice >= 81 && world.records()) {
      changeRecord(batch, choice);
    } else if (choice >= 62 && choice < 81 && world.edits()) {
      edit(batch, choice, timeline, head.map(TimelineHead::lastSequenceId).orElse(0L));
    } else {
      retain(batch, timeline);
      someMillis = random.nextInt(20) == 0 ? millis : someMillis;
      long id = nextId(head.map(TimelineHead::lastSequenceId));
      long time = index == aheadIndex ? millis + AHEAD_MILLIS : timeOfRow(head);
      if (world.ids() == World.Ids.MANUAL) {
        batch.put(timeline, id, time, random.nextInt(32), value());
      } else {
        batch.append(timeline, id, time, random.nextInt(32), value());
      }
      if (head.isEmpty() && erasures != null && erasures.nextInt(4) == 0) {
        batch.raiseEpoch(timeline, 1L << erasures.nextInt(44));
      }
    }
  }

  /** Times rise within a timeline, but history is in no order across timelines and batches. */
  private long timeOfRow(Optional<TimelineHead> head) {
    if (!isHistory) {
      return millis;
    }
    long ageMax = world.ttlMillis() > 0 ? 3 * world.ttlMillis() : HISTORY_MILLIS;
    long last = head.map(TimelineHead::lastAppendMillis).orElse(millis - clocks.nextLong(ageMax));
    return Math.clamp(last + clocks.nextInt(200), 1, millis);
  }

  private void edit(WriteBatch batch, int choice, byte[] timeline, long last) {
    if (choice < 72) {
      batch.put(timeline, idNear(last), millis - random.nextInt(2_000), 1, value());
    } else if (choice < 78) {
      batch.delete(timeline, idNear(last));
    } else if (choice < 80) {
      batch.trim(timeline, last - random.nextInt(20) + 2);
    } else {
      batch.deleteTimeline(timeline);
    }
  }

  private void changeRecord(WriteBatch batch, int choice) {
    if (choice < 94) {
      long expires = random.nextInt(3) == 0 ? WriteBatch.NEVER : millis + random.nextInt(4_000);
      batch.putRecord(random.nextInt(3), recordKey(), value(), expires);
    } else {
      batch.deleteRecord(random.nextInt(3), recordKey());
    }
  }

  /** In every other world large values are mostly padding, which compresses to next to nothing. */
  private byte[] value() {
    byte[] value = world.value(random);
    if (world.values() == World.Values.LARGE && world.seed() % 2 != 0) {
      int enoughToTellApart = Math.min(value.length, 16);
      Arrays.fill(value, enoughToTellApart, value.length, (byte) 'x');
    }
    return value;
  }

  /** The id of the next append, above that of the last. */
  private long nextId(Optional<Long> last) {
    return switch (world.ids()) {
      case DENSE -> last.orElse(0L) + 1;
      case GAPS -> last.orElse(0L) + 1 + random.nextInt(3);
      case CLOCK -> Math.max(last.orElse(0L) + 1, millis << CLOCK_BITS);
      case MANUAL -> last.orElse(MANUAL_START) + random.nextInt(50) - 10;
    };
  }

  /** Trims a timeline that the next append makes due. */
  private void retain(WriteBatch batch, byte[] timeline) {
    long appended = model.head(timeline).map(TimelineHead::appendedCount).orElse(0L);
    if (retention.isLimited() && (appended + 1) % LOOK_EVERY == 0) {
      model.trimThrough(retention, timeline).ifPresent(through -> batch.trim(timeline, through));
    }
  }

  /** At or about the last id, but above what an id may not be. */
  private long idNear(long last) {
    return last - random.nextInt(40) + 2;
  }

  private byte[] recordKey() {
    return world.key(random.nextInt(RECORD_KEYS));
  }

  /** Any timeline that may have been written to. */
  public byte[] anyKey(SplittableRandom chooser) {
    return world.key(visitor.any(chooser));
  }
}
