package io.tideline.tools.messenger;

import io.tideline.client.Filter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The conditions that rules and steps share. Each option may be repeated, and all must hold. */
final class WriteConditions {
  @Option(
      names = "--if-member",
      paramLabel = Conditions.LABEL,
      description = "The user's shared field must have this value.")
  private List<String> ifMember = new ArrayList<>();

  @Option(
      names = "--unless-member",
      paramLabel = Conditions.LABEL,
      description = "The user's shared field must not have this value.")
  private List<String> unlessMember = new ArrayList<>();

  @Option(
      names = "--if-meta",
      paramLabel = Conditions.LABEL,
      description = "The conversation's meta must have this value.")
  private List<String> ifMeta = new ArrayList<>();

  @Option(
      names = "--unless-meta",
      paramLabel = Conditions.LABEL,
      description = "The conversation's meta must not have this value.")
  private List<String> unlessMeta = new ArrayList<>();

  Optional<Filter> member() {
    return Conditions.of(ifMember, unlessMember);
  }

  Optional<Filter> meta() {
    return Conditions.of(ifMeta, unlessMeta);
  }
}
