package io.tideline.server.erasure;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Why erasures of a store are not complete.
 *
 * @param waits what is under way, for people
 * @param obstacles what somebody has to see to, such as a node that is away
 * @param isBlocked whether nothing more can be done before that
 * @param cleared ids of the erasures that have left all nodes, and wait only for backup targets
 */
public record Progress(
    List<String> waits, List<String> obstacles, boolean isBlocked, Set<Long> cleared) {

  static final Progress BEGUN = new Progress(List.of("it has just begun"), List.of(), false);

  /** So many reasons are told. */
  private static final int SHOWN_MAX = 8;

  public Progress {
    waits = List.copyOf(waits);
    obstacles = List.copyOf(obstacles);
    cleared = Set.copyOf(cleared);
  }

  Progress(List<String> waits, List<String> obstacles, boolean isBlocked) {
    this(waits, obstacles, isBlocked, Set.of());
  }

  /** All reasons in one line, the obstacles first. */
  public String describe() {
    List<String> all = Stream.concat(obstacles.stream(), waits.stream()).distinct().toList();
    int shown = Math.min(all.size(), Math.max(SHOWN_MAX, obstacles.size()));
    return String.join("; ", all.subList(0, shown))
        + (shown < all.size() ? "; and " + (all.size() - shown) + " more" : "");
  }
}
