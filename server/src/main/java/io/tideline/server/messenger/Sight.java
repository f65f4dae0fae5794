package io.tideline.server.messenger;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Value;
import io.tideline.server.failpoint.SeededBug;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Which ids of a timeline an end user may see. To him the timeline ends with his last range, and
 * what lies before or between his ranges was trimmed.
 *
 * <p>With the ranges (7, 12] and (20, 25] of a timeline whose last id is 90, the last id is 25 and
 * the first retained is 8; to a read from 13 on, it is 21.
 *
 * @param ranges at least one; ascending, with ids between each two
 * @param isMember whether he still belongs to the timeline, so that its meta is his
 * @param isWhole whether nothing is hidden from him
 * @param counted the ids that can be unread; at least one range, which may be empty
 */
public record Sight(List<Range> ranges, boolean isMember, boolean isWhole, List<Range> counted) {

  /** The largest id that an entry can have. */
  public static final long OPEN = Long.MAX_VALUE - 1;

  /** The fields of a membership record that count. */
  public static final List<String> FIELDS = List.of("after", "through", "earlier");

  /** Of his own timelines. */
  public static final Sight WHOLE = new Sight(List.of(new Range(Long.MIN_VALUE, OPEN)), true, true);

  /** Of a stranger. */
  public static final Sight NONE = new Sight(List.of(new Range(0, 0)), false, false);

  /**
   * Of a membership's former ranges the last so many count: each is memory, and may cost a read.
   */
  private static final int EARLIER_MAX = 100;

  private static final Pattern EARLIER = Pattern.compile("(-?[0-9]{1,19})-(-?[0-9]{1,19})");

  /** The ids {@code (after, through]}; there may be none. */
  public record Range(long after, long through) {

    /** Null unless it is a {@link #text}. */
    public static @Nullable Range parse(String text) {
      Matcher bounds = EARLIER.matcher(text);
      boolean matches = bounds.matches();
      Long from = matches ? Longs.tryParse(bounds.group(1)) : null;
      Long to = matches ? Longs.tryParse(bounds.group(2)) : null;
      return from == null || to == null ? null : new Range(from, to);
    }

    /** As a membership record has it. */
    public String text() {
      return after + "-" + through;
    }

    public MemberPeriod toPeriod() {
      return MemberPeriod.newBuilder().setAfter(after).setThrough(through).build();
    }

    public long start() {
      return after + 1;
    }

    /** Exclusive. */
    public long end() {
      return through + 1;
    }
  }

  /** One in which every visible id can be unread. */
  public Sight(List<Range> ranges, boolean isMember, boolean isWhole) {
    this(ranges, isMember, isWhole, ranges);
  }

  /** What a present or former member sees: what they are {@link #granted}, and have not hidden. */
  public static Sight of(MemberState member) {
    return member.getHiddenCount() == 0
        ? granted(member)
        : granted(member).without(rangesOf(member.getHiddenList()));
  }

  /** Of periods that have an end. */
  public static List<Range> rangesOf(List<MemberPeriod> periods) {
    return periods.stream().map(it -> new Range(it.getAfter(), it.getThrough())).toList();
  }

  /** Whether a former member has given the conversation up, and counts as a stranger. */
  public static boolean isForgotten(MemberState member) {
    return member.getForgottenVersion() != 0 && member.getForgottenVersion() == member.getVersion();
  }

  /**
   * A member's periods and their history. History is never unread, and nothing is once they have
   * left.
   */
  public static Sight granted(MemberState member) {
    if (member.getPeriodsCount() == 0 || isForgotten(member)) {
      return NONE;
    }
    List<Range> periods = new ArrayList<>(member.getPeriodsCount());
    for (MemberPeriod period : member.getPeriodsList()) {
      periods.add(new Range(period.getAfter(), period.hasThrough() ? period.getThrough() : OPEN));
    }
    List<Range> ranges = periods;
    if (member.getHistoryThrough() > 0) {
      ranges = new ArrayList<>(periods);
      ranges.add(new Range(0, member.getHistoryThrough()));
      ranges = merged(ranges);
    }
    long top = periods.getLast().through();
    return top == OPEN
        ? new Sight(ranges, true, ranges.getLast().after() == 0, periods)
        : new Sight(ranges, false, false, List.of(new Range(top, top)));
  }

  /**
   * What a membership record allows; empty if it cannot be read.
   *
   * @param mode of the store that it is about
   */
  public static Optional<Sight> of(Map<String, Value> fields, SequenceMode mode) {
    long lowest = belowFirstId(mode);
    Value after = fields.get("after");
    Value through = fields.get("through");
    Value earlier = fields.get("earlier");
    if ((after != null && !after.hasInt64Value())
        || (through != null && !through.hasInt64Value())
        || (earlier != null && !earlier.hasStringListValue())) {
      return Optional.empty();
    }
    Range latest =
        range(
            after == null ? lowest : after.getInt64Value(),
            through == null ? OPEN : through.getInt64Value(),
            lowest);
    if (earlier == null) {
      return Optional.of(of(List.of(latest), through == null, lowest));
    }
    List<Range> ranges = new ArrayList<>();
    ranges.add(latest);
    List<String> texts = earlier.getStringListValue().getValuesList();
    for (String text : texts.subList(Math.max(0, texts.size() - EARLIER_MAX), texts.size())) {
      Range range = Range.parse(text);
      if (range == null) {
        return Optional.empty();
      }
      ranges.add(range(range.after(), range.through(), lowest));
    }
    return Optional.of(of(merged(ranges), through == null, lowest));
  }

  /** Of a record that has only "after". */
  public static Sight after(long after, SequenceMode mode) {
    long lowest = belowFirstId(mode);
    return of(List.of(range(after, OPEN, lowest)), true, lowest);
  }

  private static Sight of(List<Range> merged, boolean isMember, long lowest) {
    Range first = merged.getFirst();
    return new Sight(
        merged, isMember, isMember && first.after() == lowest && first.through() == OPEN);
  }

  private static long belowFirstId(SequenceMode mode) {
    return mode == SequenceMode.SEQUENCE_MODE_MANUAL ? Long.MIN_VALUE : 0;
  }

  private static Range range(long after, long through, long lowest) {
    long top = Math.clamp(through, lowest, OPEN);
    return new Range(Math.clamp(after, lowest, top), top);
  }

  /** The same ids in ranges that ascend, and have ids between each two. */
  public static List<Range> merged(List<Range> ranges) {
    List<Range> merged = new ArrayList<>();
    for (Range range : ranges.stream().sorted(Comparator.comparingLong(Range::after)).toList()) {
      if (merged.isEmpty() || merged.getLast().through() < range.after()) {
        merged.add(range);
      } else {
        Range before = merged.removeLast();
        merged.add(new Range(before.after(), Math.max(before.through(), range.through())));
      }
    }
    return List.copyOf(merged);
  }

  public static boolean areWhole(List<Sight> sights) {
    for (Sight sight : sights) {
      if (!sight.isWhole()) {
        return false;
      }
    }
    return true;
  }

  /** Without some {@link #merged} ranges. Its {@link #top} stays. */
  public Sight without(List<Range> gone) {
    return gone.isEmpty()
        ? this
        : new Sight(without(ranges, gone), isMember, false, without(counted, gone));
  }

  private static List<Range> without(List<Range> ranges, List<Range> gone) {
    List<Range> rest = difference(ranges, gone);
    long top = ranges.getLast().through();
    if (rest.isEmpty() || rest.getLast().through() < top) {
      rest.add(new Range(top, top));
    }
    return rest;
  }

  /** The ids from 1 through this one that it lacks. */
  public List<Range> gapsThrough(long id) {
    return merged(difference(List.of(new Range(0, id)), ranges));
  }

  private static List<Range> difference(List<Range> ranges, List<Range> gone) {
    List<Range> rest = new ArrayList<>();
    for (Range range : ranges) {
      long after = range.after();
      for (Range cut : gone) {
        if (cut.after() >= range.through()) {
          break;
        }
        if (cut.after() > after) {
          rest.add(new Range(after, cut.after()));
        }
        after = Math.max(after, cut.through());
      }
      if (after < range.through()) {
        rest.add(new Range(after, range.through()));
      }
    }
    return rest;
  }

  /** The part of it that can be unread. */
  public Sight unread() {
    return counted.equals(ranges) ? this : new Sight(counted, isMember, false);
  }

  /** No id above it is his. */
  public long top() {
    return ranges.getLast().through();
  }

  public boolean has(long id) {
    Range range = atOrAfter(id);
    return range != null && id > range.after();
  }

  /** A CHANGE tells of its target, so both must be his. */
  public boolean shows(Entry entry) {
    return has(entry.getSequenceId())
        && (entry.getKind() != EntryKind.ENTRY_KIND_CHANGE || has(entry.getTargetSequenceId()));
  }

  /** Whether an edit can lie beyond the last range. */
  public boolean mayWithhold() {
    return top() != OPEN;
  }

  /**
   * An entry that it {@link #shows}, without what was written after the last range. An edit takes
   * the whole content away. A counter, a set and the reactions each go alone.
   */
  public Entry told(Entry entry) {
    if (!mayWithhold()) {
      return entry;
    }
    Entry.Builder told = entry.toBuilder();

    if (withholds(entry.getEditSequenceId())) {
      return told.clearMessage()
          .clearReactions()
          .clearReactionSequenceId()
          .clearEarlier()
          .clearFieldTimesMs()
          .clearAdditionSequenceIds()
          .clearEditSequenceId()
          .setWithheld(true)
          .build();
    }
    if (withholds(entry.getReactionSequenceId())) {
      told.clearReactions().clearReactionSequenceId().setAdditionsWithheld(true);
    }
    entry
        .getAdditionSequenceIdsMap()
        .forEach(
            (name, changeId) -> {
              if (withholds(changeId)) {
                told.setAdditionsWithheld(true)
                    .removeAdditionSequenceIds(name)
                    .getMessageBuilder()
                    .removeFields(name);
              }
            });
    return told.build();
  }

  /** Whether the edit with this id came after the last range; 0 stands for no edit. */
  public boolean withholds(long editId) {
    return editId != 0 && editId > top() && !SeededBug.LATER_EDIT_SHOWN.isPlanted();
  }

  /** Whether the content of a message is visible, given its last edit. */
  public boolean showsContent(long id, long editId) {
    return has(id) && !withholds(editId);
  }

  /** The first range that does not end before an id. */
  public @Nullable Range atOrAfter(long id) {
    int low = 0;
    int high = ranges.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (ranges.get(middle).through() < id) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low < ranges.size() ? ranges.get(low) : null;
  }

  /** The last range that begins before an id. */
  public @Nullable Range before(long id) {
    for (Range range : ranges.reversed()) {
      if (range.start() < id) {
        return range;
      }
    }
    return null;
  }

  /** The last id as he is told it: the real one if it is his, else the bound of a range. */
  public long last(long lastSequenceId) {
    Range range = atOrAfter(lastSequenceId);
    return range == null ? top() : Math.max(lastSequenceId, range.after());
  }

  /** His first id at or after one; the id after his {@link #last} if there is none so far. */
  public long ceiling(long id, long lastSequenceId) {
    long end = last(lastSequenceId) + 1;
    for (Range range : ranges) {
      long first = Math.max(id, range.start());
      if (first <= range.through()) {
        return Math.min(first, end);
      }
    }
    return end;
  }

  /** How many ids in {@code (after, through]} are his. */
  public long count(long after, long through) {
    long count = 0;
    for (Range range : ranges) {
      long more =
          LongMath.saturatedSubtract(
              Math.min(through, range.through()), Math.max(after, range.after()));
      count = LongMath.saturatedAdd(count, Math.max(0, more));
    }
    return count;
  }

  /**
   * A coverage with the last and the first retained id as he is told them.
   *
   * @param from where the read began: ranges before it do not count
   */
  public Coverage.Builder cut(Coverage whole, long from) {
    Coverage.Builder cut = whole.toBuilder();
    if (whole.getTimelineExists()) {
      Range range = atOrAfter(from);
      long start = (range == null ? ranges.getLast() : range).start();
      long first = Math.max(start, whole.getFirstRetainedSequenceId());
      cut.setLastSequenceId(last(whole.getLastSequenceId()))
          .setFirstRetainedSequenceId(ceiling(first, whole.getLastSequenceId()));
    }
    return cut;
  }

  /** The same with all of his ranges. */
  public Coverage.Builder cut(Coverage whole) {
    return cut(whole, Long.MIN_VALUE);
  }
}
