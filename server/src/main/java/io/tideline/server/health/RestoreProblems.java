package io.tideline.server.health;

import static java.util.stream.Collectors.joining;

import io.tideline.proto.v1.HealthProblem;
import io.tideline.proto.v1.HealthState;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.InterruptedRestore;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** What to do about a conversation that an interrupted restore has left frozen. */
public final class RestoreProblems {

  /** Users choose names, and operators paste the advice into a shell. */
  private static final Pattern PLAIN = Pattern.compile("\\w[\\w.,:@-]*");

  private RestoreProblems() {}

  /** It names the conversation only if the restore does. */
  public static HealthProblem of(InterruptedRestore restore) {
    String name =
        restore.getTimeline().getFieldsList().stream()
            .map(RestoreProblems::asTyped)
            .collect(joining(","));
    String what =
        "%s of %s is frozen%s: its restore in place has taken no step since %s"
            .formatted(
                restore.hasTimeline()
                    ? "conversation " + name
                    : "a conversation in partition " + restore.getPartitionId(),
                restore.getStore(),
                restore.getCleared() ? ", and may lack messages" : "",
                Instant.ofEpochMilli(restore.getLastStepMs()).truncatedTo(ChronoUnit.SECONDS));
    String advice =
        "repeat 'tideline restore --store %s --timeline %s --in-place' with its other options. Until"
                .formatted(
                    restore.getStore(), PLAIN.matcher(name).matches() ? name : "CONVERSATION")
            + " then it takes no message and no change of members"
            + (restore.hasTimeline() ? "" : ". Health names it to those who may read the store");
    return HealthProblem.newBuilder()
        .setState(HealthState.HEALTH_STATE_DEGRADED)
        .setTopic(HealthProblem.Topic.TOPIC_RESTORE)
        .setStore(restore.getStore())
        .setPartitionId(restore.getPartitionId())
        .setWhat(what)
        .setAdvice(advice)
        .build();
  }

  /** As the command line reads a field of an identifier. */
  private static String asTyped(IdentifierValue field) {
    return switch (field.getKindCase()) {
      case STRING_VALUE -> field.getStringValue().replace("\\", "\\\\").replace(",", "\\,");
      case INT64_VALUE -> Long.toString(field.getInt64Value());
      case BYTES_VALUE -> "0x" + HexFormat.of().formatHex(field.getBytesValue().toByteArray());
      case KIND_NOT_SET -> throw new IllegalArgumentException("an identifier field of no kind");
    };
  }
}
