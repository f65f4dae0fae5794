package io.tideline.server.simulation;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a run has done, and which rare cases it has reached. Safe for many threads. */
public final class Transcript {

  private final List<String> lines = new ArrayList<>();
  private final Set<Rare> reached = EnumSet.noneOf(Rare.class);

  synchronized void add(Object... words) {
    lines.add(Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
  }

  public synchronized void reached(Rare rare, boolean isReached) {
    if (isReached) {
      reached.add(rare);
    }
  }

  synchronized Set<Rare> reached() {
    return Set.copyOf(reached);
  }

  synchronized List<String> lines() {
    return List.copyOf(lines);
  }
}
