package io.tideline.server.service.routing;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Timeout;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.Zones;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Chooses few other nodes that together have a replica of many partitions: a greedy set cover. A
 * node counts less the more calls it has under way, so a slow one gets few.
 *
 * <p>Threading: safe for many threads.
 */
public final class NodeCover {

  private static final long AVOIDED_SECONDS = 10;

  private final Members members;
  private final MonotonicClock monotonic;
  private final Map<String, Timeout> avoided = new ConcurrentHashMap<>();
  private final Multiset<Member> underWay = ConcurrentHashMultiset.create();

  public NodeCover(Members members, MonotonicClock monotonic) {
    this.members = members;
    this.monotonic = monotonic;
  }

  /** Makes a call to a chosen node. An answer ends its avoidance. */
  public byte[] call(Member node, Callable<byte[]> call) throws Exception {
    underWay.add(node);
    try {
      byte[] reply = call.call();
      avoided.remove(node.nodeId());
      return reply;
    } finally {
      underWay.remove(node);
    }
  }

  /** Leaves out a node that has failed, but for one probe every few seconds. */
  public void avoid(Member node) {
    avoided.put(node.nodeId(), nextProbe());
  }

  public boolean avoids(Member node) {
    return avoided.containsKey(node.nodeId());
  }

  private boolean admits(Member node) {
    Timeout probe = avoided.get(node.nodeId());
    return probe == null
        || (probe.isExpired() && avoided.replace(node.nodeId(), probe, nextProbe()));
  }

  private Timeout nextProbe() {
    return monotonic.after(AVOIDED_SECONDS, TimeUnit.SECONDS);
  }

  /** Gives each chosen node at least two parts. The remaining parts are best asked for alone. */
  public <T> Map<Member, List<T>> of(
      Collection<T> parts, Function<T, PartitionDescriptor> partition) {
    Map<Member, Set<T>> held = new LinkedHashMap<>();
    for (T part : parts) {
      List<Member> holders = members.of(partition.apply(part).replicas());
      Zones zones = members.zones();
      boolean hasNear =
          holders.stream().anyMatch(holder -> !zones.isFar(holder) && !avoids(holder));
      for (Member holder : holders) {
        // A sole replica must get all of the time in one attempt.
        if (holders.size() > 1
            && !holder.equals(members.self())
            && !(hasNear && zones.isFar(holder))) {
          held.computeIfAbsent(holder, _ -> new LinkedHashSet<>()).add(part);
        }
      }
    }
    Map<Member, List<T>> chosen = new LinkedHashMap<>();
    held.values().removeIf(some -> some.size() < 2);
    while (!held.isEmpty()) {
      var best =
          Collections.max(
              held.entrySet(),
              Comparator.comparingDouble(
                  one -> one.getValue().size() / (1.0 + underWay.count(one.getKey()))));
      if (!admits(best.getKey())) {
        held.remove(best.getKey());
        continue;
      }
      List<T> taken = List.copyOf(best.getValue());
      chosen.put(best.getKey(), taken);
      held.values().forEach(others -> taken.forEach(others::remove));
      held.values().removeIf(others -> others.size() < 2);
    }
    return chosen;
  }
}
