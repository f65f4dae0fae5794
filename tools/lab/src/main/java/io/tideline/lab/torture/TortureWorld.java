package io.tideline.lab.torture;

import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.lab.WorldStore;
import io.tideline.lab.torture.History.Value;
import io.tideline.worlds.World;
import io.tideline.worlds.World.Retention;
import io.tideline.worlds.World.Size;
import io.tideline.worlds.World.Visits;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * What the clients of a run write, drawn from its seed: a {@link World} as far as the {@link
 * HistoryChecker} can judge it. The store is DENSE and has no TTL, for what is lost shows by a hole
 * in the ids that neither a trim nor {@code keepEntries} explains.
 *
 * @param timelines how many there are
 * @param keepEntries how many of the newest each timeline keeps, {@link Retention#UNLIMITED} for
 *     all
 * @param keys what makes an append safe to repeat
 */
record TortureWorld(World world, int timelines, long keepEntries, Keys keys) {

  /** Who gives messages their keys. */
  enum Keys {
    WRITER,
    CLIENT,
    /**
     * Then a writer may never learn what became of an append, which is there once or not at all.
     */
    NOBODY
  }

  static final String STORE = "torture";

  /** In the text of every message. */
  static final String COMMON_WORD = "hello";

  private static final IndexSchema INDEX =
      IndexSchema.builder().longField("writer").longField("number").text("text").build();

  /** Partitions, each with a third of the timelines. */
  private static final int PARTITIONS = 3;

  /** Of worlds that go from one timeline to the next; then they begin anew. */
  private static final int TIMELINES_IN_TURN = 64;

  /** A world's limits are made for a few hundred changes; here there are thousands. */
  private static final int KEEP_FACTOR = 10;

  /** So that the small disks of a long run have room for it. */
  private static final int WRITER_BYTES_PER_MILLI = 64;

  static TortureWorld draw(long seed) {
    World world = World.draw(seed, Size.SERVED);
    long rows = world.retention().rows();
    Keys[] keys = Keys.values();
    return new TortureWorld(
        world,
        world.visits() == Visits.IN_TURN
            ? TIMELINES_IN_TURN
            : Math.max(PARTITIONS, world.timelines()),
        rows == Retention.UNLIMITED ? rows : rows * KEEP_FACTOR,
        keys[new SplittableRandom(~seed).nextInt(keys.length)]);
  }

  TortureWorld withKeys(Keys other) {
    return new TortureWorld(world, timelines, keepEntries, other);
  }

  StoreSpec spec(int replicas) {
    StoreSpec.Builder spec = store().spec(PARTITIONS).replicas(replicas).messageIndex(INDEX);
    return keepEntries == Retention.UNLIMITED
        ? spec.build()
        : spec.retentionMaxEntries(keepEntries).build();
  }

  private WorldStore store() {
    return new WorldStore(STORE, world.names(), timelines);
  }

  TimelineKey timeline(int number) {
    return store().timeline(number);
  }

  Message message(Value value, RandomGenerator random) {
    return message(value, world.value(random));
  }

  Message message(Value value, byte[] data) {
    return Message.builder()
        .put("writer", value.writer())
        .put("number", value.number())
        .put("text", COMMON_WORD + " " + name(value))
        .put("data", data)
        .build();
  }

  /** A piece of the text that no other message has. */
  static String name(Value value) {
    return "w" + value.writer() + "n" + value.number();
  }

  /** How long a writer has to wait after an append for the sake of its size. */
  long pauseMillis() {
    return (world.key(0).length + world.typicalValueBytes()) / WRITER_BYTES_PER_MILLI;
  }

  @Override
  public String toString() {
    return "world %d: %d timelines with names %s, written %s; values %s, at most %d bytes; keys by %s; %s"
        .formatted(
            world.seed(),
            timelines,
            word(world.names()),
            word(world.visits()),
            word(world.values()),
            world.valueBytesMax(),
            word(keys),
            keepEntries == Retention.UNLIMITED
                ? "all entries are kept"
                : "the newest " + keepEntries + " entries are kept");
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
