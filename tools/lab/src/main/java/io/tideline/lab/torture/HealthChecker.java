package io.tideline.lab.torture;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares the problems that health reports with the causes that were planted.
 *
 * <p>A problem needs a cause that is there, or was removed within {@link #PATIENCE}. A busy machine
 * or a split also silences a node or starts an election, so such a problem needs a cause only if
 * every answer has it for that long. A problem that is not listed here never has a cause.
 *
 * <p>Threading: safe for many threads.
 */
final class HealthChecker {

  /** Many elections, and the catch-up of a starved node. */
  static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Each has a subject: a node's id, or the name of a conversation or a store. */
  enum Cause {
    /** Killed, paused, cut off, slowed or starting. */
    AWAY,
    LEAVING,
    FULL_DISK,
    WRONG_CLOCK,
    INTERRUPTED_RESTORE,
    FAILING_JOB;

    static Cause of(Fault fault) {
      return switch (fault) {
        case FULL_DISK -> FULL_DISK;
        case CLOCK -> WRONG_CLOCK;
        case LEAVE, JOIN -> LEAVING;
        case KILL, PAUSE, CUT, CUT_LEADER, THIN, SLOW, WIPE, SPLIT, MERGE, MOVE, LOSE, DELAY ->
            AWAY;
      };
    }
  }

  private record Planted(Cause cause, String subject) {}

  /**
   * @param text finds a problem; its group, if it has one, must be the subject of the cause
   * @param mayPass whether a busy machine causes it too
   */
  private record Symptom(Pattern text, boolean mayPass, Set<Cause> causes) {
    static Symptom of(String text, Cause cause) {
      return new Symptom(Pattern.compile(text), false, Set.of(cause));
    }

    static Symptom passing(String text) {
      return new Symptom(
          Pattern.compile(text), true, Set.of(Cause.AWAY, Cause.LEAVING, Cause.FULL_DISK));
    }
  }

  private static final String PARTITION = "^(?:the catalog|partition \\d+ of \\S+) ";
  private static final Symptom SILENT = Symptom.passing("^node (\\S+) does not answer");
  private static final Symptom FROZEN =
      Symptom.of("^conversation (\\S+) of \\S+ is frozen", Cause.INTERRUPTED_RESTORE);

  /** No fault explains a defect, or a lack of rights. JRaft's EINTERNAL is a broken connection. */
  private static final String NO_DEFECT =
      "(?!.*(?:(?<!E)INTERNAL|PERMISSION_DENIED|it has failed))";

  private static final Symptom FAILING =
      new Symptom(
          Pattern.compile("keeps failing to complete an erasure in store (\\w+)" + NO_DEFECT),
          true,
          Set.of(Cause.FAILING_JOB));

  /** The first that fits counts. */
  private static final List<Symptom> SYMPTOMS =
      List.of(
          SILENT,
          FROZEN,
          FAILING,
          Symptom.passing("^node \\S+ cannot confirm"),
          Symptom.passing(
              PARTITION + "(?:has no leader|has \\d of the \\d copies|does not run on)"),
          Symptom.passing(
              PARTITION
                  + "on \\S+ (?:has no vote|hears from no leader|is (?:catching up|[A-Z_]+|(?=\\d+ entries)))"),
          Symptom.passing("^node \\S+ partition \\d+ .*has committed nothing"),
          Symptom.passing("^node \\S+ (?:does not keep up|refuses writes to partition \\d+)"),
          Symptom.passing("^node \\S+ delivery from store \\S+ is(?= \\d+ s behind)"),
          Symptom.passing("^node \\S+ an erasure in store \\S+ is not complete" + NO_DEFECT),
          Symptom.passing(
              "keeps failing to (?:split|finish the merge|move|change the members|repair|delete|reclaim) [^,]*"
                  + NO_DEFECT),
          Symptom.of("^node (\\S+): keeps failing to ", Cause.FULL_DISK),
          Symptom.of("^node (\\S+): was removed from the cluster", Cause.LEAVING),
          Symptom.of(
              "^node (\\S+): (?:refuses writes:|.*No space left on device)", Cause.FULL_DISK),
          Symptom.of(PARTITION + "has failed on (\\S+):", Cause.FULL_DISK),
          Symptom.of("^node (\\S+): the clock of its machine", Cause.WRONG_CLOCK));

  private static final long PRESENT = Long.MAX_VALUE;

  /** When each was removed, or {@link #PRESENT}. */
  private final Map<Planted, Long> removedNanos = new HashMap<>();

  /** Since when every answer has had each problem, by the part of its text that stays the same. */
  private Map<String, Long> sinceNanos = Map.of();

  private final Set<String> told = new HashSet<>();

  synchronized void plant(Cause cause, String subject) {
    removedNanos.put(new Planted(cause, subject), PRESENT);
  }

  synchronized void remove(Cause cause, String subject, long nanos) {
    removedNanos.put(new Planted(cause, subject), nanos);
  }

  /**
   * The problems of an answer that have no cause. Each is returned only once.
   *
   * @param nanos when the call began
   */
  synchronized List<String> unexplained(List<String> problems, long nanos) {
    Map<String, Long> since = new HashMap<>();
    List<String> unexplained = new ArrayList<>();
    for (String problem : problems) {
      String key = problem.replaceAll("\\b\\d+ s\\b", "");
      boolean isExplained = false;
      for (Symptom symptom : SYMPTOMS) {
        Matcher found = symptom.text().matcher(problem);
        if (found.find()) {
          key = found.group();
          since.put(key, sinceNanos.getOrDefault(key, nanos));
          isExplained =
              (symptom.mayPass() && isRecent(sinceNanos.getOrDefault(key, nanos), nanos))
                  || hasCause(symptom, subject(found), nanos);
          break;
        }
      }
      if (!isExplained && told.add(key)) {
        unexplained.add(problem);
      }
    }
    sinceNanos = since;
    return unexplained;
  }

  private static Optional<String> subject(Matcher found) {
    return found.groupCount() == 0 ? Optional.empty() : Optional.of(found.group(1));
  }

  private boolean hasCause(Symptom symptom, Optional<String> subject, long nanos) {
    return removedNanos.entrySet().stream()
        .filter(planted -> planted.getValue() == PRESENT || isRecent(planted.getValue(), nanos))
        .map(Map.Entry::getKey)
        .anyMatch(
            planted ->
                symptom.causes().contains(planted.cause())
                    && subject.map(planted.subject()::equals).orElse(true));
  }

  private static boolean isRecent(long thenNanos, long nanos) {
    return nanos - thenNanos <= PATIENCE.toNanos();
  }

  /** Whether one of the problems tells of this cause, and names its subject. */
  static boolean reports(List<String> problems, Cause cause, String subject) {
    Symptom symptom =
        switch (cause) {
          case AWAY -> SILENT;
          case INTERRUPTED_RESTORE -> FROZEN;
          case FAILING_JOB -> FAILING;
          case LEAVING, FULL_DISK, WRONG_CLOCK ->
              throw new IllegalArgumentException(cause + " may end before health tells of it");
        };
    return problems.stream()
        .map(symptom.text()::matcher)
        .anyMatch(found -> found.find() && found.group(1).equals(subject));
  }
}
