package io.tideline.server.service.routing;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Chooses few other nodes that together have a replica of many partitions: a greedy set cover.
 *
 * <p>Threading: safe for many threads.
 */
public final class NodeCover {

  private static final long AVOIDED_SECONDS = 10;

  private final Members members;
  private final MonotonicClock monotonic;
  private final Map<String, Timeout> avoided = new ConcurrentHashMap<>();

  public NodeCover(Members members, MonotonicClock monotonic) {
    this.members = members;
    this.monotonic = monotonic;
  }

  /** Leaves out a node that was silent, for some seconds. */
  public void avoid(Member node) {
    avoided.put(node.nodeId(), monotonic.after(AVOIDED_SECONDS, TimeUnit.SECONDS));
  }

  public boolean isAvoided(Member node) {
    Timeout end = avoided.get(node.nodeId());
    return end != null && !end.isExpired();
  }

  /** Gives each chosen node at least two parts. The remaining parts are best asked for alone. */
  public <T> Map<Member, List<T>> of(
      Collection<T> parts, Function<T, PartitionDescriptor> partition) {
    Map<Member, Set<T>> held = new LinkedHashMap<>();
    for (T part : parts) {
      for (Member holder : members.of(partition.apply(part).replicas())) {
        if (!holder.equals(members.self()) && !isAvoided(holder)) {
          held.computeIfAbsent(holder, _ -> new LinkedHashSet<>()).add(part);
        }
      }
    }
    Map<Member, List<T>> chosen = new LinkedHashMap<>();
    while (!held.isEmpty()) {
      var most =
          Collections.max(held.entrySet(), Comparator.comparingInt(one -> one.getValue().size()));
      List<T> taken = List.copyOf(most.getValue());
      if (taken.size() < 2) {
        break;
      }
      chosen.put(most.getKey(), taken);
      held.values().forEach(others -> taken.forEach(others::remove));
    }
    return chosen;
  }
}
