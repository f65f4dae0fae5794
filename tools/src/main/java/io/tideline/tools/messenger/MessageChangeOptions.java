package io.tideline.tools.messenger;

import io.tideline.client.ConversationChange;
import io.tideline.tools.data.FieldText;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a step that change an earlier message. */
final class MessageChangeOptions {
  @Option(
      names = "--message",
      paramLabel = "ID",
      description = "The earlier message that the next options change.")
  private @Nullable Long id;

  @Option(
      names = "--set",
      paramLabel = Conditions.LABEL,
      description = "Edit this field of it; repeat for more.")
  private List<String> edited = new ArrayList<>();

  @Option(
      names = "--keep-earlier",
      paramLabel = "N",
      description = "Keep so many versions in its edit history.")
  private int keptVersions;

  @Option(names = "--purge-earlier", description = "Remove its edit history.")
  private boolean purges;

  @Option(names = "--recall", description = "Recall it.")
  private boolean recalls;

  @Option(names = "--delete", description = "Delete it.")
  private boolean deletes;

  @Option(
      names = "--react",
      paramLabel = "KIND",
      description = "Add a reaction of the user of --by.")
  private @Nullable String added;

  @Option(names = "--unreact", paramLabel = "KIND", description = "Take such a reaction back.")
  private @Nullable String removed;

  @Option(names = "--only-own", description = "The user of --by must have sent it even to react.")
  private boolean onlyOwn;

  @Option(
      names = "--only-own-or",
      paramLabel = Conditions.LABEL,
      description =
          "Let the user of --by change another's message if their shared field has this value.")
  private List<String> exceptions = new ArrayList<>();

  /** Throws {@link IllegalArgumentException} if the options do not fit together. */
  void addTo(ConversationChange.Builder step, @Nullable String user) {
    boolean reacts = added != null || removed != null;
    boolean changes = !edited.isEmpty() || purges || recalls || deletes || reacts;
    if ((id != null) != changes) {
      throw new IllegalArgumentException(
          "give --message together with --set, --purge-earlier, --recall, --delete, --react or --unreact");
    }
    if (id != null) {
      addChange(step, id, user);
    }
    if (keptVersions != 0) {
      step.keepEarlier(keptVersions);
    }
    if (onlyOwn) {
      step.onlyOwn();
    }
    Conditions.of(exceptions, List.of()).ifPresent(step::onlyOwnOr);
  }

  private void addChange(ConversationChange.Builder step, long target, @Nullable String user) {
    if (!edited.isEmpty()) {
      step.edit(target, FieldText.parse(edited));
    }
    if (recalls) {
      step.recall(target);
    }
    if (deletes) {
      step.delete(target);
    }
    if (added != null) {
      step.addReaction(target, requireUser(user), added);
    }
    if (removed != null) {
      step.removeReaction(target, requireUser(user), removed);
    }
    if (purges) {
      step.purgeEarlier(target);
    }
  }

  private static String requireUser(@Nullable String user) {
    if (user == null) {
      throw new IllegalArgumentException("a reaction needs --by");
    }
    return user;
  }
}
