package io.tideline.server.job;

import com.google.common.base.Ascii;
import io.tideline.proto.v1.JobKind;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The id of a job that one node runs, such as {@code restore-node-1-3f9a2c-7}. It tells any node
 * whom to ask, and tells that node whether it has restarted since.
 *
 * @param incarnation six hexadecimal digits, drawn at each start of the node
 */
public record JobId(String kind, String nodeId, String incarnation, long number) {

  private static final Pattern FORM =
      Pattern.compile("([a-z_]+)-([\\w.-]{1,64})-([0-9a-f]{6})-([1-9][0-9]{0,17})");

  static JobId of(JobKind kind, String nodeId, String incarnation, long number) {
    String name = Ascii.toLowerCase(kind.name().substring("JOB_KIND_".length()));
    return new JobId(name, nodeId, incarnation, number);
  }

  /** Empty if the text has another form. */
  public static Optional<JobId> parse(String text) {
    Matcher id = FORM.matcher(text);
    return id.matches()
        ? Optional.of(new JobId(id.group(1), id.group(2), id.group(3), Long.parseLong(id.group(4))))
        : Optional.empty();
  }

  @Override
  public String toString() {
    return kind + "-" + nodeId + "-" + incarnation + "-" + number;
  }
}
