package io.tideline.server.erasure;

import io.tideline.manager.CatalogImage;
import io.tideline.proto.internal.v1.ClearFilesResponse;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.UsedTarget;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.text.Graphemes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The targets of earlier backups and restores. An erasure waits until each has it, or until an
 * operator has the cluster forget one that is gone for good.
 *
 * <p>Threading: safe for many threads.
 */
public final class UsedTargets {

  /** For all targets of a node together. */
  private static final long TIMEOUT_SECONDS = 30;

  private static final int TARGETS_AT_ONCE = 16;

  /** The catalog keeps the reasons. */
  private static final int REASON_CHARS_MAX = 200;

  /** Adds erasures to the repository at a location; it creates none. */
  public interface Writer {
    void update(String location, List<Erasure> erasures) throws IOException;
  }

  /**
   * @param missed by location, the reason
   */
  record Outcome(List<String> updated, Map<String, String> missed) {
    static final Outcome NONE = new Outcome(List.of(), Map.of());
  }

  private final Catalog catalog;
  private final Writer writer;
  private final Members members;

  /** Locations whose updates have outlasted their time and still run, with their threads. */
  private final Map<String, Thread> hanging = new ConcurrentHashMap<>();

  public UsedTargets(Catalog catalog, Writer writer, Members members) {
    this.catalog = catalog;
    this.writer = writer;
    this.members = members;
  }

  /** The change that lists a target. */
  public static ErasureChange.Builder use(String location, String nodeId) {
    return ErasureChange.newBuilder()
        .setUseTarget(UsedTarget.newBuilder().setLocation(location).setNodeId(nodeId));
  }

  /**
   * Updates the targets of this node, and of nodes that have left. It copies all erasures, so that
   * a target which has missed one catches up.
   */
  Outcome updateAllBut(String configured) throws IOException, InterruptedException {
    String self = members.self().nodeId();
    List<String> locations = allBut(configured);
    if (locations.isEmpty()) {
      return Outcome.NONE;
    }
    List<Future<String>> ended = tryAll(locations, catalog.erasures());
    List<String> updated = new ArrayList<>();
    Map<String, String> missed = new TreeMap<>();
    for (int i = 0; i < locations.size(); i++) {
      Future<String> update = ended.get(i);
      if (update.state() == Future.State.SUCCESS) {
        updated.add(update.resultNow());
      } else {
        String why =
            update.isCancelled()
                ? "no answer within " + TIMEOUT_SECONDS + " s"
                : String.valueOf(update.exceptionNow().getMessage());
        missed.put(
            locations.get(i), self + ": " + Graphemes.truncate(why, REASON_CHARS_MAX, "..."));
      }
    }
    return new Outcome(updated, missed);
  }

  /** Whether an update has left something to do. */
  boolean isDue(Outcome last, String configured) {
    return !last.missed().isEmpty() || !last.updated().containsAll(allBut(configured));
  }

  private List<String> allBut(String configured) {
    return ofThisNode(catalog.image(), members).stream()
        .filter(location -> !location.equals(configured))
        .toList();
  }

  /** The targets that this node has used, or a node that has left. The last one comes first. */
  public static List<String> ofThisNode(CatalogImage image, Members members) {
    List<String> others = members.others().stream().map(Member::nodeId).toList();
    return image.erasures().settings().getUsedTargetsList().reversed().stream()
        .filter(used -> !others.contains(used.getNodeId()))
        .map(UsedTarget::getLocation)
        .distinct()
        .toList();
  }

  /**
   * Names targets that lack something, and the way out.
   *
   * @param missed by location, the reason
   */
  public static String describeMissed(Map<String, String> missed) {
    Map.Entry<String, String> first = new TreeMap<>(missed).firstEntry();
    return ("backup target %s%s was not updated (%s). Make it reachable; if it is gone for good or"
            + " not this cluster's, run `tideline backup forget %s --yes`")
        .formatted(
            first.getKey(),
            missed.size() == 1 ? "" : ", like " + (missed.size() - 1) + " more,",
            first.getValue(),
            first.getKey());
  }

  private List<Future<String>> tryAll(List<String> locations, List<Erasure> erasures)
      throws InterruptedException {
    List<Callable<String>> updates = new ArrayList<>();
    Map<String, Thread> running = new ConcurrentHashMap<>();
    hanging.values().removeIf(thread -> !thread.isAlive());
    for (String location : locations) {
      updates.add(
          () -> {
            if (hanging.containsKey(location)) {
              throw new IOException("an earlier attempt still hangs");
            }
            running.put(location, Thread.currentThread());
            try {
              writer.update(location, erasures);
            } finally {
              running.remove(location);
            }
            return location;
          });
    }
    // Not awaited, and not virtual: a folder on a dead file server holds its thread for good.
    ExecutorService threads =
        Executors.newFixedThreadPool(
            TARGETS_AT_ONCE, Thread.ofPlatform().daemon().name("erasure-target-", 0).factory());
    try {
      return threads.invokeAll(updates, TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } finally {
      threads.shutdownNow();
      hanging.putAll(running);
    }
  }

  /**
   * Joins the answers of all nodes. One name may be another folder on each, so any failure counts.
   */
  static Outcome ofCluster(List<UsedTarget> used, Collection<ClearFilesResponse> answers) {
    Set<String> updated = new TreeSet<>();
    Map<String, String> missed = new TreeMap<>();
    for (ClearFilesResponse answer : answers) {
      if (!answer.getBackupTarget().isEmpty()) {
        updated.add(answer.getBackupTarget());
      }
      updated.addAll(answer.getUpdatedTargetsList());
      missed.putAll(answer.getMissedTargetsMap());
    }
    for (UsedTarget target : used) {
      if (!updated.contains(target.getLocation())) {
        missed.putIfAbsent(
            target.getLocation(),
            target.getNodeId() + " first used it, or left, during the erasure");
      }
    }
    // A node may answer for one that has just been forgotten.
    missed.keySet().retainAll(used.stream().map(UsedTarget::getLocation).toList());
    updated.removeAll(missed.keySet());
    return new Outcome(List.copyOf(updated), missed);
  }
}
