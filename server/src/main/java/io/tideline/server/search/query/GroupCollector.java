package io.tideline.server.search.query;

import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.v1.MetricFunction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.SimpleCollector;
import org.apache.lucene.util.LongsRef;

/**
 * Puts the documents that a query finds into their groups. Within a segment groups are found by
 * ordinals, so a text is read once for each group and segment.
 *
 * <p>Threading: confined.
 */
final class GroupCollector extends SimpleCollector
    implements CollectorManager<GroupCollector, Groups> {

  /** After so many values the clock is read: half a millisecond if each is a text to look up. */
  private static final int VALUES_PER_LOOK = 1 << 9;

  private final Grouping grouping;
  private final Groups groups;
  private final Runnable requireTime;

  /** For each level whether the document has a value, and that. The key of {@link #ofSegment}. */
  private final LongsRef probe;

  private final Map<LongsRef, Groups.Tally> ofSegment = new HashMap<>();
  private final Column[] levels;
  private final Column[] figures;

  /** How many values the present document has, in the columns above. */
  private final int[] levelCounts;

  private final int[] figureCounts;
  private long values;

  /**
   * @param requireTime throws when there is none left
   */
  GroupCollector(Grouping grouping, Groups groups, Runnable requireTime) {
    this.grouping = grouping;
    this.groups = groups;
    this.requireTime = requireTime;
    this.levels = new Column[grouping.levels().size()];
    this.figures = new Column[grouping.figures().size()];
    this.levelCounts = new int[levels.length];
    this.figureCounts = new int[figures.length];
    this.probe = new LongsRef(new long[2 * levels.length], 0, 2 * levels.length);
  }

  @Override
  protected void doSetNextReader(LeafReaderContext leaf) throws IOException {
    ofSegment.clear();
    for (int i = 0; i < levels.length; i++) {
      levels[i] = new Column(leaf.reader(), grouping.levels().get(i).field());
    }
    for (int i = 0; i < figures.length; i++) {
      figures[i] = new Column(leaf.reader(), grouping.figures().get(i).field());
    }
  }

  @Override
  public void collect(int document) throws IOException {
    groups.countDocument();
    for (int i = 0; i < levels.length; i++) {
      levelCounts[i] = levels[i].read(document);
    }
    for (int i = 0; i < figures.length; i++) {
      figureCounts[i] = figures[i].read(document);
    }
    combine(0);
  }

  /** Adds the document to the group of each combination of its values from a level on. */
  private void combine(int level) throws IOException {
    if (level == levels.length) {
      addTo(group());
      return;
    }
    boolean hasValue = levelCounts[level] > 0;
    LongUnaryOperator bucket = grouping.levels().get(level).bucket();
    probe.longs[2 * level] = hasValue ? 1 : 0;
    for (int i = 0; i < Math.max(1, levelCounts[level]); i++) {
      long key = hasValue ? bucket.applyAsLong(levels[level].value(i)) : 0;
      // Numbers of one bucket are neighbours, and their document counts once in it.
      if (i == 0 || key != probe.longs[2 * level + 1]) {
        probe.longs[2 * level + 1] = key;
        combine(level + 1);
      } else {
        work();
      }
    }
  }

  private Groups.Tally group() throws IOException {
    Groups.Tally group = ofSegment.get(probe);
    if (group == null) {
      List<SortValue> keys = new ArrayList<>();
      for (int i = 0; i < levels.length; i++) {
        keys.add(
            probe.longs[2 * i] == 0
                ? SortValue.getDefaultInstance()
                : levels[i].key(probe.longs[2 * i + 1]));
      }
      group = groups.group(keys);
      ofSegment.put(LongsRef.deepCopyOf(probe), group);
    }
    return group;
  }

  private void addTo(Groups.Tally group) throws IOException {
    group.countDocument();
    work();
    for (int i = 0; i < figures.length; i++) {
      MetricFunction function = grouping.figures().get(i).function();
      if (function == MetricFunction.METRIC_FUNCTION_DISTINCT) {
        for (int value = 0; value < figureCounts[i]; value++) {
          group.addHash(i, figures[i].hash(figures[i].value(value)));
          work();
        }
      } else if (figureCounts[i] > 0) {
        group.add(i, figures[i].value(0), figures[i].fractional(0));
        int count = function == MetricFunction.METRIC_FUNCTION_COUNT ? 1 : figureCounts[i];
        for (int value = 1; value < count; value++) {
          group.add(i, figures[i].value(value), figures[i].fractional(value));
          work();
        }
      }
    }
  }

  private void work() {
    if (++values % VALUES_PER_LOOK == 0) {
      requireTime.run();
    }
  }

  @Override
  public ScoreMode scoreMode() {
    return ScoreMode.COMPLETE_NO_SCORES;
  }

  /** One thread searches all segments. */
  @Override
  public GroupCollector newCollector() {
    return this;
  }

  @Override
  public Groups reduce(Collection<GroupCollector> collectors) {
    return groups;
  }
}
