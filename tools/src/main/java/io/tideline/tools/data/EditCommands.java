package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.EntryUpdate;
import io.tideline.client.EntryUpdateResult;
import io.tideline.client.Message;
import io.tideline.client.Removal;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The part of {@code tideline timeline} that changes or removes what a timeline has. */
public final class EditCommands {
  private EditCommands() {}

  /** Changes single fields of an entry. */
  @Command(
      name = "update",
      description = "Change single fields of an entry; its id and time stay.",
      footer = {
        "",
        "Examples:",
        "  tideline timeline update conversations group:42 7 --field text='hello all'",
        "  tideline timeline update conversations group:42 7 --remove draft --expect-revision 0",
        "  tideline timeline update conversations group:42 7 --add-to-set likes=ana",
      })
  public static final class Update implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private EntryTarget target;
    @Mixin private FieldChangeOptions change;

    @Option(
        names = "--expect-revision",
        paramLabel = "N",
        description = "Update only at this revision; 0: as appended.")
    private @Nullable Integer expectRevision;

    public Update(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      EntryUpdate update = update();
      try (TidelineClient client = target.connect()) {
        EntryUpdateResult result =
            client.updateAndGet(target.key(client), target.sequenceId(), update);
        String sentence =
            "Updated entry "
                + target.sequenceId()
                + ", revision "
                + Integer.toUnsignedString(result.revision())
                + announced(result.changeSequenceId());
        ObjectNode json =
            json(target.sequenceId(), result.changeSequenceId())
                .put("revision", Integer.toUnsignedLong(result.revision()));
        target
            .output(context)
            .done(
                FieldChangeOptions.report(sentence, result.values(), result.duplicate(), json),
                json);
      }
      return ExitCode.OK;
    }

    private EntryUpdate update() {
      Message set = change.set(context);
      if (expectRevision != null && expectRevision < 0) {
        throw target.wrong("--expect-revision must be 0 or more, got " + expectRevision);
      }
      EntryUpdate.Builder update = EntryUpdate.builder();
      update.setAll(set);
      change.remove().forEach(update::remove);
      change.operations().forEach(update::apply);
      change.requestId().ifPresent(update::key);
      if (expectRevision != null) {
        update.expectedRevision(expectRevision);
      }
      return target.announce() ? update.announced().build() : update.build();
    }
  }

  /** Takes the content of an entry back. */
  @Command(
      name = "recall",
      description = "Remove the content of an entry for good; its id stays.",
      footer = {"", "Examples:", "  tideline timeline recall conversations group:42 7"})
  public static final class Recall implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private EntryTarget target;

    @Option(
        names = "--keep",
        paramLabel = "FIELD",
        description = "A field that stays, such as a thread's count of replies. Repeatable.")
    private List<String> keep = new ArrayList<>();

    public Recall(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = target.connect()) {
        Removal removal =
            client.tryRecall(
                target.key(client),
                target.sequenceId(),
                target.announce(),
                keep.toArray(String[]::new));
        report(target, context, "Recalled", removal);
      }
      return ExitCode.OK;
    }
  }

  /** Removes one entry. */
  @Command(
      name = "delete",
      description = {
        "Remove one entry; its id is never reused.",
        "If another call was first, it says so, and the JSON output has \"changed\":false."
      },
      footer = {"", "Examples:", "  tideline timeline delete conversations group:42 7"})
  public static final class Delete implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private EntryTarget target;

    public Delete(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = target.connect()) {
        Removal removal =
            client.tryDelete(target.key(client), target.sequenceId(), target.announce());
        report(target, context, "Deleted", removal);
      }
      return ExitCode.OK;
    }
  }

  /** Removes a whole timeline. */
  @Command(
      name = "drop",
      description = "Remove all entries and the meta of a timeline; the numbering goes on.",
      footer = {"", "Examples:", "  tideline timeline drop inbox bob --yes"})
  public static final class Drop implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private TimelineTarget target;

    @Option(names = "--yes", description = "Required to confirm.")
    private boolean yes;

    public Drop(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      if (!yes) {
        throw target.wrong(
            "dropping timeline "
                + target.timeline()
                + " needs --yes: it removes all its data at once");
      }
      try (TidelineClient client = target.connect()) {
        Removal removal = client.tryDeleteTimeline(target.key(client));
        long last = removal.lastSequenceId().orElseThrow();
        target
            .output(context)
            .done(
                (removal.changed() ? "Dropped timeline " : "Nothing was left of timeline ")
                    + target.timeline()
                    + "; its numbering goes on after "
                    + last
                    + ".",
                Json.object().put("last_sequence_id", last).put("changed", removal.changed()));
      }
      return ExitCode.OK;
    }
  }

  private static void report(
      EntryTarget target, ToolContext context, String verb, Removal removal) {
    long id = target.sequenceId();
    OptionalLong change = removal.changeSequenceId();
    String what =
        removal.changed()
            ? verb + " entry " + id
            : "Entry " + id + " was already " + verb.toLowerCase(Locale.ROOT);
    target
        .output(context)
        .done(what + announced(change), json(id, change).put("changed", removal.changed()));
  }

  private static String announced(OptionalLong change) {
    return change.isPresent() ? "; announced as entry " + change.getAsLong() + "." : ".";
  }

  private static ObjectNode json(long sequenceId, OptionalLong change) {
    ObjectNode json = Json.object().put("sequence_id", sequenceId);
    change.ifPresent(id -> json.put("change_sequence_id", id));
    return json;
  }
}
