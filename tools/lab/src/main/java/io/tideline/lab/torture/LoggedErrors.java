package io.tideline.lab.torture;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The errors in a node's output that no fault explains. */
final class LoggedErrors {

  /** An event begins with its time; the lines of a stack trace belong to the one before. */
  private static final Pattern EVENT = Pattern.compile("(?m)^(?=\\d{4}-\\d\\d-\\d\\dT)");

  private static final Pattern ERROR = Pattern.compile("^\\S+ ERROR \\[.*?\\] (.*)");
  private static final Pattern DEADLY =
      Pattern.compile("OutOfMemoryError.*|Exception in thread.*|A fatal error has been detected.*");

  /** What a node rightly says of a wrong clock, a full disk, and a member that is away. */
  private static final Pattern EXPLAINED =
      Pattern.compile(
          String.join(
              "|",
              "THE CLOCK OF THIS MACHINE IS OFF",
              "No space left on device",
              "Fail to init sending channel",
              "Fail to add a replicator",
              "start the (learner )?replicator failed",
              "Heartbeat timeout! The address is",
              "Fail to check install snapshot connection",
              "Invoke send failed",
              "Rpc response send failed"));

  /**
   * What JRaft throws if a group ends, as after a split, while it asks for votes or is asked for
   * one. No vote is given then.
   */
  private static final Pattern ENDED_IN_ELECTION =
      Pattern.compile(
          "(Client service is uninitialized\\.|Node is shutting down)\\s+at \\S+\\s+at \\S+\\.NodeImpl"
              + "\\.(preVote|handlePreVoteRequest|handleRequestVoteRequest)\\(");

  private static final Pattern NUMBER = Pattern.compile("\\b[0-9a-f]{8}\\b|\\d+");

  private LoggedErrors() {}

  /** How often each was said; numbers are left out, so that repetitions are one. */
  static Map<String, Integer> in(String output) {
    Map<String, Integer> errors = new TreeMap<>();
    EVENT
        .splitAsStream(output)
        .flatMap(event -> unexplained(event).stream())
        .forEach(error -> errors.merge(NUMBER.matcher(error).replaceAll("N"), 1, Integer::sum));
    return errors;
  }

  private static Optional<String> unexplained(String event) {
    Matcher deadly = DEADLY.matcher(event);
    if (deadly.find()) {
      return Optional.of(deadly.group());
    }
    Matcher error = ERROR.matcher(event);
    return error.find()
            && !EXPLAINED.matcher(event).find()
            && !ENDED_IN_ELECTION.matcher(event).find()
        ? Optional.of(error.group(1))
        : Optional.empty();
  }
}
