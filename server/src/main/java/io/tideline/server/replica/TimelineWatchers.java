package io.tideline.server.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandTraits;
import io.tideline.server.command.CommandTraits.Trait;
import io.tideline.server.command.LoadedPiece;
import io.tideline.server.command.delivery.DeliveryWrites;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.TaggedKeys;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Who on this node waits for something new in which timelines. Replicas here tell of what they
 * apply; of timelines without one, whoever hears of them.
 *
 * <p>Cursors are watched like timelines, under longer keys: {@link #cursorsOf} and {@link
 * #cursorOf}. So an append wakes nobody who waits for cursors, and a commit only those whom it
 * concerns.
 *
 * <p>When a partition is split or merged, its watchers hear of what its successors apply.
 *
 * <p>A partition that nobody watches costs the apply thread one look-up for each log entry; a
 * timeline that nobody watches, one for each command.
 *
 * <p>Threading: safe for many threads. Watchers are called without a lock, and may be called once
 * more after they were removed.
 */
public final class TimelineWatchers implements ChangeListener {

  /**
   * Is told that something may be new; mostly on the thread that applies the log, so it must be
   * quick.
   */
  public interface Watcher {
    /**
     * @param place what {@link #watch} was given
     */
    void changed(int place);

    /** As {@link #changed}, where only the cursors of these readers may have moved. */
    default void moved(int place, List<String> readers) {
      changed(place);
    }
  }

  /** News of one key that waits to be passed on. Not safe for many threads. */
  public static final class News {
    /** Beyond so many readers, it only says that anything may have changed. */
    public static final int READERS_MAX = 256;

    private final Set<String> readers = new HashSet<>();
    private boolean isAnything;

    /**
     * @param moved none if anything may have changed
     */
    public News add(List<String> moved) {
      if (!isAnything) {
        readers.addAll(moved);
        isAnything = moved.isEmpty() || readers.size() > READERS_MAX;
      }
      if (isAnything) {
        readers.clear();
      }
      return this;
    }

    /** None if anything may have changed. */
    public List<String> readers() {
      return List.copyOf(readers);
    }

    private boolean isEmpty() {
      return !isAnything && readers.isEmpty();
    }
  }

  /** One timeline of one partition; the hash is kept, for keys are compared often. */
  private record Key(long partitionId, byte[] timeline, int hash) implements Comparable<Key> {

    Key(long partitionId, byte[] timeline) {
      this(partitionId, timeline, 31 * Arrays.hashCode(timeline) + Long.hashCode(partitionId));
    }

    @Override
    public boolean equals(Object o) {
      return o instanceof Key other
          && hash == other.hash
          && partitionId == other.partitionId
          && Arrays.equals(timeline, other.timeline);
    }

    @Override
    public int hashCode() {
      return hash;
    }

    /** For the map, where a caller has chosen names with one hash. */
    @Override
    public int compareTo(Key other) {
      int order = Long.compare(partitionId, other.partitionId);
      return order != 0 ? order : Arrays.compareUnsigned(timeline, other.timeline);
    }
  }

  /**
   * Somebody who watches a timeline, in the chain of those who do: mostly there is one, but a
   * conversation may have tens of thousands.
   *
   * <p>Invariant: from any watch, also one that has ended, {@link #next} leads to all that are
   * older and have not ended. So a chain can be walked while others come and leave.
   */
  public final class Watch {
    private final Key key;
    private final Watcher watcher;
    private final int place;

    /** Written under the key's lock in the map, read without it. */
    private volatile @Nullable Watch next;

    /** Guarded by the key's lock in the map. */
    private @Nullable Watch previous;

    private Watch(Key key, Watcher watcher, int place) {
      this.key = key;
      this.watcher = watcher;
      this.place = place;
    }

    /** Ends the watch; to be called once. */
    public void end() {
      chains.computeIfPresent(key, (same, newest) -> removeFrom(newest));
      watchedByPartition.computeIfPresent(
          key.partitionId(), (id, watched) -> watched == 1 ? null : watched - 1);
      count.decrementAndGet();
    }

    /** The newest of the chain without this one. */
    private @Nullable Watch removeFrom(Watch newest) {
      Watch older = next;
      Watch newer = previous;
      if (older != null) {
        older.previous = newer;
      }
      if (newer == null) {
        return older;
      }
      newer.next = older;
      return newest;
    }
  }

  /**
   * So many of a chain are told on the thread that applies the log: each costs a microsecond or
   * two, and the partition applies nothing meanwhile. The others are told by a thread of their own.
   */
  static final int TOLD_AT_ONCE = 64;

  private final ConcurrentHashMap<Key, Watch> chains = new ConcurrentHashMap<>();

  /** Long chains that are being walked, with the news since the walk began. */
  private final ConcurrentHashMap<Key, News> walks = new ConcurrentHashMap<>();

  private final ConcurrentHashMap<Long, Integer> watchedByPartition = new ConcurrentHashMap<>();

  /** Of which partitions one has taken the place since this node has started, and they before. */
  private final ConcurrentHashMap<Long, Set<Long>> predecessors = new ConcurrentHashMap<>();

  private final AtomicInteger count = new AtomicInteger();

  /** What to watch for the cursors of all readers of a timeline. */
  public static byte[] cursorsOf(byte[] timeline) {
    return CursorRecord.end(timeline);
  }

  /** What to watch for one reader's cursor. It does not tell of the timeline's deletion. */
  public static byte[] cursorOf(byte[] timeline, byte[] reader) {
    return CursorRecord.key(timeline, reader);
  }

  /** What to watch for removals and meta, and for an inbox's changes other than read marks. */
  public static byte[] stateOf(byte[] timeline) {
    return TaggedKeys.state(timeline);
  }

  /** What to watch for a former member's return, and for what they hide or forget. */
  public static byte[] memberOf(byte[] conversation, byte[] user) {
    return TaggedKeys.member(conversation, user);
  }

  /** What to watch for a conversation's signals. The only commands that end any are removals. */
  public static byte[] signalsOf(byte[] conversation) {
    return Bytes.concat(TaggedKeys.end(conversation), new byte[] {(byte) 0xFF, 1});
  }

  /** What to watch only for erasures in a timeline's partition, and for its new snapshots. */
  public static byte[] erasuresAround(byte[] timeline) {
    return Bytes.concat(TaggedKeys.end(timeline), new byte[] {(byte) 0xFF, 2});
  }

  /** What to watch for the hints of messages to an inbox. */
  public static byte[] hintsOf(byte[] inbox) {
    return Bytes.concat(TaggedKeys.end(inbox), new byte[] {(byte) 0xFF, 3});
  }

  /** What to watch for the hints and notices of the read marks of an inbox's user. */
  public static byte[] readMarksOf(byte[] inbox) {
    return Bytes.concat(TaggedKeys.end(inbox), new byte[] {(byte) 0xFF, 4});
  }

  /** From now on the watcher hears of changes that views made before do not show. */
  public Watch watch(long partitionId, byte[] timeline, Watcher watcher, int place) {
    count.incrementAndGet();
    watchedByPartition.merge(partitionId, 1, Integer::sum);
    Watch watch = new Watch(new Key(partitionId, timeline), watcher, place);
    chains.compute(
        watch.key,
        (same, newest) -> {
          watch.next = newest;
          if (newest != null) {
            newest.previous = watch;
          }
          return watch;
        });
    return watch;
  }

  @Override
  public boolean isWatching(long partitionId) {
    Set<Long> earlier = predecessors.get(partitionId);
    return watchedByPartition.containsKey(partitionId)
        || (earlier != null && earlier.stream().anyMatch(watchedByPartition::containsKey));
  }

  /** Watches that have not ended. */
  public int count() {
    return count.get();
  }

  @Override
  public void applied(long partitionId, List<Command> commands) {
    if (watchedByPartition.containsKey(partitionId)) {
      tell(partitionId, commands);
    }
    for (long earlier : predecessors.getOrDefault(partitionId, Set.of())) {
      if (watchedByPartition.containsKey(earlier)) {
        tell(earlier, commands);
      }
    }
  }

  private void tell(long partitionId, List<Command> commands) {
    for (Command command : commands) {
      switch (command) {
        case Command.OfTimeline<?> c -> tell(partitionId, c);
        case Command.Deliver c -> {
          boolean areReadMarks = c.write().getNotify().getForCursors();
          DeliveryWrites.forEachNoticed(
              c.write(),
              inbox -> changed(partitionId, areReadMarks ? readMarksOf(inbox) : stateOf(inbox)));
          DeliveryWrites.forEachFilled(c.write(), inbox -> changed(partitionId, inbox));
        }
        case Command.FanOut c -> c.timelines().forEach(timeline -> changed(partitionId, timeline));
        case Command.Load c -> c.pieces().forEach(piece -> loaded(partitionId, piece));
        case Command.CommitCursors c -> moved(partitionId, c.moves());
        case Command.SetCursors c -> moved(partitionId, c.moves());
        case Command.RemoveCursors c ->
            moved(
                partitionId,
                c.timelines().stream()
                    .map(timeline -> new Command.CursorMove(timeline, c.reader(), 0))
                    .toList());
        case Command.Erase _ -> erased(partitionId);
        // Nothing that a tail would see.
        case Command.WriteConsumer _,
            Command.AdvanceTime _,
            Command.RaiseIdFloor _,
            Command.Flush _,
            Command.Split _,
            Command.Seal _,
            Command.Unseal _,
            Command.SetOptions _,
            Command.ChangeCatalog _ -> {}
      }
    }
  }

  private void tell(long partitionId, Command.OfTimeline<?> command) {
    Set<Trait> traits = CommandTraits.of(command);
    byte[] timeline = command.timeline();
    if (traits.contains(Trait.CHANGES_STATE)) {
      changed(partitionId, stateOf(timeline));
    }
    if (traits.contains(Trait.CHANGES_ENTRIES)) {
      changed(partitionId, timeline);
    }
    if (traits.contains(Trait.CHANGES_CURSORS)) {
      changed(partitionId, cursorsOf(timeline));
    }
    if (command instanceof Command.WriteConversation c) {
      CommandTraits.formerMembersOf(c.write())
          .forEach(user -> changed(partitionId, memberOf(timeline, user.toByteArray())));
      if (CommandTraits.mayRemoveMembers(c.write())) {
        changed(partitionId, signalsOf(timeline));
      }
    }
  }

  private void loaded(long partitionId, LoadedPiece piece) {
    changed(partitionId, piece.timeline());
    if (piece.head() != null || !piece.cursors().isEmpty()) {
      changed(partitionId, cursorsOf(piece.timeline()));
    }
    piece.cursors().forEach(one -> changed(partitionId, cursorOf(piece.timeline(), one.reader())));
  }

  private void moved(long partitionId, List<Command.CursorMove> moves) {
    Map<Key, News> watched = new HashMap<>();
    for (Command.CursorMove move : moves) {
      changed(partitionId, cursorOf(move.timeline(), move.reader()));
      Key all = new Key(partitionId, cursorsOf(move.timeline()));
      if (chains.containsKey(all)) {
        watched
            .computeIfAbsent(all, _ -> new News())
            .add(List.of(new String(move.reader(), UTF_8)));
      }
    }
    watched.forEach((key, news) -> tell(key, chains.get(key), news.readers()));
  }

  /** Erasures are rare and slow, so all who watch the partition may look. */
  private void erased(long partitionId) {
    chains.forEach(
        (key, chain) -> {
          if (key.partitionId() == partitionId) {
            tell(key, chain, List.of());
          }
        });
  }

  @Override
  public void replaced(long partitionId) {
    Set<Long> earlier = predecessors.getOrDefault(partitionId, Set.of());
    chains.forEach(
        (key, chain) -> {
          if (key.partitionId() == partitionId || earlier.contains(key.partitionId())) {
            tell(key, chain, List.of());
          }
        });
  }

  /** Tells nobody: nothing is new, and the successors cannot be read yet. */
  @Override
  public void split(long partitionId, List<Long> successors) {
    Set<Long> ended = new HashSet<>(predecessors.getOrDefault(partitionId, Set.of()));
    // Nobody begins to watch a partition of which the successors have ended, too.
    ended.retainAll(watchedByPartition.keySet());
    ended.add(partitionId);
    successors.forEach(
        successor ->
            predecessors.merge(
                successor,
                Set.copyOf(ended),
                (some, others) ->
                    Stream.concat(some.stream(), others.stream())
                        .collect(Collectors.toUnmodifiableSet())));
  }

  /** Something may be new in a timeline. */
  public void changed(long partitionId, byte[] timeline) {
    changed(partitionId, timeline, List.of());
  }

  /**
   * As above.
   *
   * @param readers as {@link News#readers}
   */
  public void changed(long partitionId, byte[] watched, List<String> readers) {
    Key key = new Key(partitionId, watched);
    tell(key, chains.get(key), readers);
  }

  /** As {@link #changed}, of a replica here: those who watch its predecessors hear of it too. */
  public void changedHere(long partitionId, byte[] watched, List<String> readers) {
    changed(partitionId, watched, readers);
    for (long earlier : predecessors.getOrDefault(partitionId, Set.of())) {
      changed(earlier, watched, readers);
    }
  }

  private void tell(Key key, @Nullable Watch newest, List<String> readers) {
    if (!tell(newest, TOLD_AT_ONCE, readers)) {
      return;
    }
    News first = new News();
    if (walks.compute(key, (_, news) -> (news == null ? first : news).add(readers)).equals(first)) {
      var _ =
          Thread.ofVirtual().name("tell-watchers-" + key.partitionId()).start(() -> tellAll(key));
    }
  }

  /** Walks a long chain, and again if there was news meanwhile. */
  private void tellAll(Key key) {
    do {
      News news = Objects.requireNonNull(walks.put(key, new News()));
      tell(chains.get(key), Integer.MAX_VALUE, news.readers());
    } while (walks.computeIfPresent(key, (_, since) -> since.isEmpty() ? null : since) != null);
  }

  /** Tells the newest of a chain; whether there are more. */
  private static boolean tell(@Nullable Watch newest, int max, List<String> readers) {
    Watch watch = newest;
    for (int told = 0; watch != null && told < max; told++) {
      if (readers.isEmpty()) {
        watch.watcher.changed(watch.place);
      } else {
        watch.watcher.moved(watch.place, readers);
      }
      watch = watch.next;
    }
    return watch != null;
  }
}
