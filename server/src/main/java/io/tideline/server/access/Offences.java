package io.tideline.server.access;

import io.tideline.proto.v1.Offence;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The calls that a node has served only because it observes, counted by kind.
 *
 * <p>Threading: safe for many threads.
 */
final class Offences {
  /** More than anybody reads; those of a hundred nodes fit one reply. */
  static final int KINDS_MAX = 200;

  /** Who lacked what: as in {@link Offence}. */
  record Kind(String caller, String address, String lacks, String store) {
    /** All kinds that there is no room for. */
    static final Kind OTHERS = new Kind("(others)", "", "", "");
  }

  private record Count(long calls, long lastMillis) {
    Count plus(Count other) {
      return new Count(calls + other.calls, Math.max(lastMillis, other.lastMillis));
    }
  }

  /** Guarded by this. */
  private final Map<Kind, Count> counts = new HashMap<>();

  void add(Kind kind, long nowMillis) {
    note(kind, new Count(1, nowMillis));
  }

  /** A call that was counted is still served, as a tail is for days. */
  void goesOn(Kind kind, long nowMillis) {
    note(kind, new Count(0, nowMillis));
  }

  private synchronized void note(Kind kind, Count count) {
    if (counts.size() >= KINDS_MAX - 1 && !counts.containsKey(kind)) {
      makeRoom();
    }
    counts.merge(kind, count, Count::plus);
  }

  /** Those who still offend matter most: the kind that has been quiet for longest goes. */
  private void makeRoom() {
    Kind oldest =
        counts.entrySet().stream()
            .filter(one -> !one.getKey().equals(Kind.OTHERS))
            .min(Comparator.comparingLong(one -> one.getValue().lastMillis()))
            .orElseThrow()
            .getKey();
    counts.merge(Kind.OTHERS, Objects.requireNonNull(counts.remove(oldest)), Count::plus);
  }

  /** The newest first. */
  synchronized List<Offence> list() {
    return counts.entrySet().stream()
        .map(
            one ->
                Offence.newBuilder()
                    .setCaller(one.getKey().caller())
                    .setAddress(one.getKey().address())
                    .setLacks(one.getKey().lacks())
                    .setStore(one.getKey().store())
                    .setCount(one.getValue().calls())
                    .setLastTimeMs(one.getValue().lastMillis())
                    .build())
        .sorted(Comparator.comparingLong(Offence::getLastTimeMs).reversed())
        .toList();
  }
}
