package io.tideline.server.command;

import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.ChangePage;
import io.tideline.server.command.format.ChangePage.Stretch;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.VacantIds;
import io.tideline.server.messenger.Sight;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where a timeline has CHANGE entries, as <i>stretches</i> of ids between two messages. With the
 * messages 1, 2 and 900, and reactions up to id 950, these are (2, 899] and (900, 950].
 *
 * <p>Stretches are kept in numbered pages, in {@link RecordTables#CHANGES}. The last page is part
 * of the root record, so a read at the end of a timeline takes one look-up. Earlier pages never
 * change, and are found by binary search.
 *
 * <p>A stretch never grows over a message that is deleted later. {@link VacantIds} covers those
 * that disappear by their TTL.
 *
 * <p>Invariants: (1) no id in a stretch has a message; (2) every CHANGE entry between the start of
 * the oldest page and {@link #searchedThrough} is in a stretch; (3) pages are removed or expire
 * oldest first. Readers of messages rely on (1) alone.
 *
 * <p>Threading: confined to one thread. Lifetime: that of the view.
 */
public final class ChangeIndex {

  /** The {@link #searchedThrough} of an index that gets each CHANGE entry as it is appended. */
  static final long COMPLETE = Long.MAX_VALUE;

  // On disk.
  private static final int VERSION = 1;
  private static final int VERSION_WITH_VACANT_IDS = 2;
  private static final byte PAGE_KEY = 1;
  private static final byte TARGET_KEY = 2;

  /** Pages removed by one entry of the log. The rest go with later ones. */
  private static final int REMOVED_PAGES_MAX = 256;

  final byte[] timeline;
  private final ReadView view;
  private final byte @Nullable [] storedRoot;
  private final Map<Long, Optional<ChangePage>> pages = new HashMap<>();

  /** How far the rows that are older than the index were searched for CHANGE entries. */
  long searchedThrough;

  SupersededChanges.Progress sweep = SupersededChanges.Progress.NONE;

  VacantIds vacant = VacantIds.NONE;

  private long firstNumber;
  private long lastNumber;
  private long pagesExpireAtMillis;
  private ChangePage lastPage = ChangePage.EMPTY;

  private ChangeIndex(ReadView view, byte[] timeline, byte @Nullable [] root)
      throws FormatException {
    this.view = view;
    this.timeline = timeline;
    this.storedRoot = root;
    if (root != null) {
      BinaryReader in = new BinaryReader(root);
      if (readVersion(in, VERSION_WITH_VACANT_IDS) == VERSION_WITH_VACANT_IDS) {
        vacant = VacantIds.readFrom(in);
      }
      searchedThrough = in.readLong();
      sweep = new SupersededChanges.Progress(in.readLong(), in.readLong(), in.readLong());
      firstNumber = in.readLong();
      lastNumber = in.readLong();
      pagesExpireAtMillis = in.readLong();
      lastPage = ChangePage.readFrom(in);
    }
  }

  /** An empty one if the timeline has none. */
  public static ChangeIndex read(ReadView view, byte[] timeline) throws IOException {
    return new ChangeIndex(
        view, timeline, view.record(RecordTables.CHANGES, timeline).orElse(null));
  }

  boolean isStored() {
    return storedRoot != null;
  }

  /** The end of the last stretch. */
  long through() {
    return lastPage.through();
  }

  /** The first page that does not end before an id, or else the last. */
  ChangePage pageOf(long id) throws IOException {
    ChangePage found = lastPage;
    long low = firstNumber;
    long high = lastNumber;
    while (low < high && id <= found.after()) {
      // History asks near the end, and caps at the beginning.
      long number = high == lastNumber ? high - 1 : low == firstNumber ? low : (low + high) >>> 1;
      ChangePage page = page(number);
      if (page == null || page.through() < id) {
        low = number + 1;
      } else {
        found = page;
        high = number;
      }
    }
    return found;
  }

  /** Null if it has expired. */
  private @Nullable ChangePage page(long number) throws IOException {
    Optional<ChangePage> page = pages.get(number);
    if (page == null) {
      byte[] stored = view.record(RecordTables.CHANGES, key(PAGE_KEY, number)).orElse(null);
      page = stored == null ? Optional.empty() : Optional.of(ChangePage.readFrom(reader(stored)));
      pages.put(number, page);
    }
    return page.orElse(null);
  }

  /** The first stretch that does not end before an id. */
  @Nullable Stretch atOrAfter(long id) throws IOException {
    for (Stretch stretch : pageOf(id).stretches()) {
      if (stretch.through() >= id) {
        return stretch;
      }
    }
    return null;
  }

  /**
   * The first range of ids above one that may have CHANGE entries of cluster version 0.5 or later;
   * an empty one at the highest id if there is none.
   */
  public Sight.Range changesAfter(long id) throws IOException {
    if (isStored() && searchedThrough != COMPLETE) {
      return new Sight.Range(id, Long.MAX_VALUE);
    }
    long unknownThrough = pageOf(id + 1).after();
    if (unknownThrough > id) {
      return new Sight.Range(id, unknownThrough); // Their pages have expired.
    }
    Stretch next = atOrAfter(id + 1);
    return next == null
        ? new Sight.Range(Long.MAX_VALUE, Long.MAX_VALUE)
        : new Sight.Range(Math.max(id, next.after()), next.through());
  }

  /** The id of the last CHANGE entry up to this id; 0 for none. */
  public long lastThrough(long id) throws IOException {
    ChangePage page = pageOf(id);
    long last = page.after() < id ? Math.max(0, page.after()) : 0;
    for (Stretch stretch : page.stretches()) {
      if (stretch.after() < id) {
        last = Math.min(id, stretch.through());
      }
    }
    return last;
  }

  /** The smallest id from this one on that is in no stretch. */
  private long ceiling(long id) throws IOException {
    Stretch stretch = atOrAfter(id);
    return stretch != null && stretch.after() < id ? stretch.through() + 1 : id;
  }

  /**
   * How many DENSE ids above one were given to messages, also to deleted and recalled ones. CHANGE
   * entries that the index lacks count too. Reads no row.
   */
  public long messageIdsAbove(long id, long lastId, SkippedIds skipped) throws IOException {
    long ids = lastId - id - (lastPage.idsThrough(lastId) - pageOf(id + 1).idsThrough(id));
    for (SkippedIds.Gap gap : skipped.gaps()) {
      if (gap.through() > id && ceiling(gap.through()) == gap.through()) {
        ids -= gap.through() - Math.max(id, gap.after());
      }
    }
    return ids;
  }

  /**
   * The trim mark that leaves so many DENSE ids of messages; the present one if there are no more.
   */
  long markKeeping(long count, ApplyContext.Head head, SkippedIds skipped) throws IOException {
    long mark = head.trimmedThrough();
    long from = Math.max(0, mark);
    // Nothing is known below the oldest page.
    from = Math.max(from, pageOf(from + 1).after());
    long excess = messageIdsAbove(from, head.lastSequenceId(), skipped) - count;
    while (excess > 0) {
      mark = skipped.ceiling(ceiling(from + 1)) + excess - 1;
      from = mark;
      excess = messageIdsAbove(from, head.lastSequenceId(), skipped) - count;
    }
    return mark;
  }

  /**
   * Adds a CHANGE entry above all others.
   *
   * @param previousId of the entry before it
   */
  void add(ApplyContext context, long previousId, long id, long millis) {
    if (!lastPage.takes(previousId)) {
      long ttl = context.state().options().store().getTtlMs();
      long expiresAt = ttl == 0 ? WriteBatch.NEVER : lastPage.newestMillis() + ttl + 1;
      pagesExpireAtMillis = Math.max(pagesExpireAtMillis, expiresAt);
      byte[] value = lastPage.writeTo(writer()).toByteArray();
      context.out.putRecord(
          RecordTables.CHANGES, key(PAGE_KEY, lastNumber), value, pagesExpireAtMillis);
      pages.put(lastNumber++, Optional.of(lastPage));
      lastPage = lastPage.successor();
    }
    lastPage = lastPage.with(previousId, id, millis);
    sweep = sweep.withOneMore();
  }

  /**
   * Writes what has changed, and removes the pages whose entries are all gone.
   *
   * @param keepsEmpty whether the root stays without a stretch, to tell that the rows were searched
   * @return whether the timeline has an index now
   */
  boolean save(ApplyContext context, boolean keepsEmpty) throws IOException {
    long end = Math.min(lastNumber, firstNumber + REMOVED_PAGES_MAX);
    while (firstNumber < end && isGone(page(firstNumber), context)) {
      context.out.deleteRecord(RecordTables.CHANGES, key(PAGE_KEY, firstNumber++));
    }
    boolean isEmpty = firstNumber == lastNumber && isGone(lastPage, context);
    if (isEmpty && searchedThrough == COMPLETE && !keepsEmpty) {
      if (isStored()) {
        context.out.deleteRecord(RecordTables.CHANGES, timeline);
      }
      return false;
    }
    BinaryWriter out =
        rootWriter(vacant.above(context.head(timeline).trimmedThrough()))
            .putLong(searchedThrough)
            .putLong(sweep.sweptThrough())
            .putLong(sweep.mark())
            .putLong(sweep.sinceMark())
            .putLong(firstNumber)
            .putLong(lastNumber)
            .putLong(pagesExpireAtMillis);
    byte[] root = lastPage.writeTo(out).toByteArray();
    if (!Arrays.equals(root, storedRoot)) {
      context.out.putRecord(RecordTables.CHANGES, timeline, root, WriteBatch.NEVER);
    }
    return true;
  }

  private boolean isGone(@Nullable ChangePage page, ApplyContext context) throws IOException {
    return page == null
        || page.through() <= context.head(timeline).trimmedThrough()
        || page.newestMillis() < context.state().expireBeforeMillis(context.now);
  }

  /** Of what {@link SupersededChanges} remembers of a message. */
  byte[] targetKey(long targetId) {
    return key(TARGET_KEY, targetId);
  }

  private byte[] key(byte kind, long number) {
    return ByteBuffer.allocate(timeline.length + 1 + Long.BYTES)
        .put(timeline)
        .put(kind)
        .putLong(number)
        .array();
  }

  /** Begins a record of the table. */
  static BinaryWriter writer() {
    return new BinaryWriter().putByte(VERSION);
  }

  private static BinaryWriter rootWriter(VacantIds vacant) {
    if (vacant.ranges().isEmpty()) {
      return writer();
    }
    BinaryWriter out = new BinaryWriter().putByte(VERSION_WITH_VACANT_IDS);
    vacant.writeTo(out);
    return out;
  }

  static BinaryReader reader(byte[] record) throws FormatException {
    BinaryReader in = new BinaryReader(record);
    var _ = readVersion(in, VERSION);
    return in;
  }

  private static int readVersion(BinaryReader in, int highest) throws FormatException {
    int version = in.readByte();
    if (version < VERSION || version > highest) {
      throw new FormatException(
          "change index version " + version + " is unknown, this program reads up to " + highest);
    }
    return version;
  }
}
