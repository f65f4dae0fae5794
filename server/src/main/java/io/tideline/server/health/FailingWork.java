package io.tideline.server.health;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import com.google.common.collect.MapMaker;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The one rule for a node's background work that is tried again. A task keeps failing if two of its
 * failures lie the patience apart, with no success between them. That ends with its next success,
 * or when it is no longer this node's to do.
 *
 * <p>Threading: safe for many threads; nothing blocks.
 */
public final class FailingWork {

  /** Longer than elections and splits take. */
  public static final long PATIENCE_MILLIS_DEFAULT = 30_000;

  private record Streak(
      Work.Task task, long firstMillis, long lastMillis, String error, BooleanSupplier isDue) {
    long millis() {
      return lastMillis - firstMillis;
    }
  }

  private final LongSupplier monotonicMillis;
  private final Map<Work.Task, Streak> streaks = new ConcurrentHashMap<>();

  /** The causes that {@link #failedWith} has counted. Weak keys are compared by identity. */
  private final Set<Throwable> counted =
      Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());

  /** Set as the node starts. */
  private volatile LongSupplier patienceMillis = () -> PATIENCE_MILLIS_DEFAULT;

  public FailingWork(LongSupplier monotonicMillis) {
    this.monotonicMillis = monotonicMillis;
  }

  /** Takes the patience from a setting, which may change. */
  public void bePatientFor(LongSupplier millis) {
    patienceMillis = millis;
  }

  public long patienceMillis() {
    return patienceMillis.getAsLong();
  }

  /**
   * Notes a failed attempt.
   *
   * @param error whoever may monitor reads it, so it names no timeline
   * @param isDue whether this node will still try again. Any thread asks it, so it must not block
   */
  public void failed(Work.Task task, String error, BooleanSupplier isDue) {
    long now = monotonicMillis.getAsLong();
    streaks.compute(
        task,
        (_, before) ->
            new Streak(task, before == null ? now : before.firstMillis, now, error, isDue));
  }

  /** As {@link #failed}, for a caller that polls a task's last failure: each one counts once. */
  public void failedWith(Work.Task task, Throwable cause, BooleanSupplier isDue) {
    if (counted.add(cause)) {
      failed(task, cause.toString(), isDue);
    }
  }

  /** As {@link #failed}, of a task whose end nobody can tell: it is over if it stops failing. */
  public void failedFor(Work.Task task, String error, long quietMillis) {
    long endMillis = monotonicMillis.getAsLong() + quietMillis;
    failed(task, error, () -> monotonicMillis.getAsLong() < endMillis);
  }

  /** Notes that a task has succeeded, has made progress, or was given up. */
  public void ended(Work.Task task) {
    streaks.remove(task);
  }

  /** Called every second, so that a task that comes back to this node begins anew. */
  public void forgetUndue() {
    streaks.values().removeIf(streak -> !streak.isDue.getAsBoolean());
  }

  /** How many tasks keep failing. */
  public long count() {
    return lasting().size();
  }

  /** One for each kind, because one cause may hit thousands of tasks. It names the oldest. */
  public List<String> warnings() {
    return lasting().stream()
        .collect(groupingBy(streak -> streak.task.kind(), TreeMap::new, toList()))
        .values()
        .stream()
        .map(FailingWork::describe)
        .toList();
  }

  private List<Streak> lasting() {
    forgetUndue();
    long patience = patienceMillis();
    return streaks.values().stream().filter(streak -> streak.millis() >= patience).toList();
  }

  private static String describe(List<Streak> like) {
    Streak oldest = Collections.min(like, Comparator.comparingLong(Streak::firstMillis));
    return "%s%s, for %d s%s: %s"
        .formatted(
            oldest.task.kind().beginning(),
            oldest.task.subject(),
            Math.ceilDiv(oldest.millis(), 1_000),
            like.size() == 1 ? "" : " (and " + (like.size() - 1) + " more like it)",
            oldest.error);
  }
}
