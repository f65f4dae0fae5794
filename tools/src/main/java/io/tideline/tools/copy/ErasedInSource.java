package io.tideline.tools.copy;

import com.google.common.collect.Iterables;
import io.tideline.client.CursorRemoval;
import io.tideline.client.ErasureSpec;
import io.tideline.client.Identifier;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Humans;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The timelines and cursors that a closed copy has, and its source has lost since. */
final class ErasedInSource {
  /** So many of the longest identifiers fit one call. */
  private static final int TIMELINES_MAX = 100;

  private final List<Identifier> timelines = new ArrayList<>();

  /** By reader, the timelines. */
  private final Map<String, List<Identifier>> cursors = new TreeMap<>();

  private boolean hasReusedNames;

  /**
   * @param isReused whether the source has a new meta under that name
   */
  void addTimeline(Identifier timeline, boolean isReused) {
    timelines.add(timeline);
    hasReusedNames |= isReused;
  }

  /** If so, the comparison has left those out, and must be repeated after the removal. */
  boolean hasReusedNames() {
    return hasReusedNames;
  }

  void addCursor(Identifier timeline, String reader) {
    cursors.computeIfAbsent(reader, _ -> new ArrayList<>()).add(timeline);
  }

  void removeFrom(TidelineClient client, String store, Consumer<String> warnings) {
    cursors.forEach(
        (reader, all) -> {
          for (List<Identifier> some : Iterables.partition(all, TIMELINES_MAX)) {
            var _ = client.cursors().remove(CursorRemoval.of(store, reader, some));
          }
        });
    for (List<Identifier> some : Iterables.partition(timelines, TIMELINES_MAX)) {
      var _ = client.stores().erase(new ErasureSpec(store, some, List.of()));
    }
    if (!timelines.isEmpty()) {
      warnings.accept(
          "Erased %s of store %s, which the source has lost since the last copy."
              .formatted(Humans.count(timelines.size(), "timeline"), store));
    }
    if (!cursors.isEmpty()) {
      warnings.accept(
          "The source has lost cursors since the last copy, as by erase-user. No read of store %s shows what was erased. To clear its files too, run 'tideline store compact %s'."
              .formatted(store, store));
    }
  }
}
