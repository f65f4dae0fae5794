package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Conversation;
import io.tideline.client.ConversationListSpec;
import io.tideline.client.Cursor;
import io.tideline.client.CursorClient;
import io.tideline.client.CursorResult;
import io.tideline.client.Filter;
import io.tideline.client.Identifier;
import io.tideline.client.Projection;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.Unread;
import io.tideline.client.UnreadResult;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline cursor}: how far readers have come. */
public final class CursorCommands {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("TIMELINE", "timeline"),
          Column.text("READER", "reader"),
          Column.id("ID", "sequence_id"),
          Column.time("MOVED", "update_time_ms"),
          Column.text("ERROR", "error"));

  private static final List<Column> UNREAD_COLUMNS =
      List.of(
          Column.text("TIMELINE", "timeline"),
          new Column("UNREAD", true, CursorCommands::unreadCell),
          Column.id("LAST", "last_sequence_id"),
          Column.id("CURSOR", "cursor_sequence_id"),
          Column.text("ERROR", "error"));

  private CursorCommands() {}

  /** The group. */
  @Command(
      name = "cursor",
      description = "Keep and read how far readers have come, and what is unread.",
      synopsisSubcommandLabel = "COMMAND",
      footer = {
        "",
        "Examples:",
        "  tideline cursor commit conversations group:42 120 --reader ana",
        "  tideline cursor unread conversations group:42 group:43 --reader ana",
      })
  public static final class Group {}

  /** {@code --reader}: whose cursors. */
  static final class ReaderOption {
    @Option(
        names = {"-r", "--reader"},
        required = true,
        paramLabel = "NAME",
        description = "Reader: a user or a device, 1 to 128 bytes.")
    private String reader;
  }

  /** What the commands that move a cursor share. */
  abstract static class Move implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private TimelineTarget target;
    @Mixin private ReaderOption reader;

    @Parameters(index = "2", paramLabel = "ID", description = "The last consumed id.")
    private long sequenceId;

    Move(ToolContext context) {
      this.context = context;
    }

    abstract Cursor move(CursorClient cursors, TimelineKey timeline, String name, long id);

    @Override
    public Integer call() {
      try (TidelineClient client = target.connect()) {
        Cursor cursor = move(client.cursors(), target.key(client), reader.reader, sequenceId);
        target
            .output(context)
            .done("The cursor stands at " + cursor.sequenceId() + ".", json(cursor));
      }
      return ExitCode.OK;
    }
  }

  /** Moves a cursor forward. */
  @Command(
      name = "commit",
      description = "Move a reader's cursor forward; a smaller id is ignored.",
      footer = {"", "Examples:", "  tideline cursor commit inbox ana 120 --reader ana/phone"})
  public static final class Commit extends Move {
    public Commit(ToolContext context) {
      super(context);
    }

    @Override
    Cursor move(CursorClient cursors, TimelineKey timeline, String name, long id) {
      return cursors.commit(timeline, name, id);
    }
  }

  /** Moves a cursor in either direction. */
  @Command(
      name = "set",
      description = "Put a reader's cursor at an id, also backward; 0 marks all as unread.",
      footer = {"", "Examples:", "  tideline cursor set conversations group:42 119 --reader ana"})
  public static final class SetCursor extends Move {
    public SetCursor(ToolContext context) {
      super(context);
    }

    @Override
    Cursor move(CursorClient cursors, TimelineKey timeline, String name, long id) {
      return cursors.set(timeline, name, id);
    }
  }

  /** Reads cursors of one reader. */
  @Command(
      name = "get",
      description = "Read one reader's cursors in many timelines, in one call.",
      footer = {"", "Examples:", "  tideline cursor get threads 42,1 42,2 --reader ana"})
  public static final class Get implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private TimelinesTarget target;
    @Mixin private ReaderOption reader;

    public Get(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = target.connect()) {
        List<CursorResult> results =
            client.cursors().get(target.store(), reader.reader, target.identifiers(client));
        target
            .output(context)
            .list(
                COLUMNS,
                results.stream()
                    .map(
                        result ->
                            result.error() == null
                                ? json(result.orThrow())
                                : EntryJson.failed(result.timeline(), result.error())),
                "");
        return ExitCode.okIf(results.stream().allMatch(result -> result.error() == null));
      }
    }
  }

  /** Lists the readers of a timeline. */
  @Command(
      name = "list",
      description = "List all readers of a timeline that have a cursor.",
      footer = {"", "Examples:", "  tideline cursor list conversations group:42"})
  public static final class ListCursors implements Callable<Integer> {
    private final ToolContext context;
    @Mixin private TimelineTarget target;

    public ListCursors(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (TidelineClient client = target.connect()) {
        Iterable<Cursor> cursors = client.cursors().list(target.key(client));
        target
            .output(context)
            .list(
                COLUMNS,
                StreamSupport.stream(cursors.spliterator(), false).map(CursorCommands::json),
                "There is no cursor in timeline " + target.timeline() + ".");
      }
      return ExitCode.OK;
    }
  }

  /** Counts what is unread. */
  @Command(
      name = "unread",
      description = "Count what a reader has not consumed of many timelines, in one call.",
      footer = {
        "",
        "Edits and reactions do not count, nor do messages that are gone or recalled. A + means that",
        "counting reached its cap.",
        "",
        "Examples:",
        "  tideline cursor unread conversations group:42 --reader ana",
        "  tideline cursor unread conversations group:42 --reader ana --not-from sender=ana"
      })
  public static final class CountUnread implements Callable<Integer> {
    /** The most that a node counts in a timeline. */
    private static final int UNREAD_MAX = 1_000;

    private final ToolContext context;
    @Mixin private TimelinesTarget target;
    @Mixin private ReaderOption reader;

    @Option(names = "--messages", description = "Count only messages. That is the default.")
    boolean messagesOnly;

    @Option(
        names = "--not-from",
        paramLabel = "FIELD=TEXT",
        description = "Leave out the messages with this text in this field: the reader's own.")
    private @Nullable String notFrom;

    @Spec private CommandSpec spec;

    public CountUnread(ToolContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Filter ofOthers = filter();
      try (TidelineClient client = target.connect()) {
        List<Identifier> timelines = target.identifiers(client);
        List<ObjectNode> rows =
            ofOthers == null
                ? client.cursors().unread(target.store(), reader.reader, timelines).stream()
                    .map(CursorCommands::json)
                    .toList()
                : count(client, timelines, ofOthers);
        target.output(context).list(UNREAD_COLUMNS, rows.stream(), "");
        return ExitCode.okIf(rows.stream().allMatch(row -> row.has("unread")));
      }
    }

    /** Only a list of conversations counts with a filter. Its rows come in another order. */
    private List<ObjectNode> count(
        TidelineClient client, List<Identifier> timelines, Filter filter) {
      ConversationListSpec list =
          ConversationListSpec.named(target.store(), new LinkedHashSet<>(timelines))
              .withReader(reader.reader)
              .unreadWhere(filter)
              .withUnreadLimit(UNREAD_MAX)
              .withProjection(Projection.noFields());
      Map<Identifier, ObjectNode> rows = new HashMap<>();
      client.conversations(list).forEach(row -> rows.put(row.timeline().identifier(), json(row)));
      return timelines.stream()
          .map(timeline -> Objects.requireNonNull(rows.get(timeline)))
          .toList();
    }

    private @Nullable Filter filter() {
      if (notFrom == null) {
        return null;
      }
      int equals = notFrom.indexOf('=');
      if (equals < 1) {
        throw new ParameterException(
            spec.commandLine(), "--not-from '" + notFrom + "' is not FIELD=TEXT, like sender=ana");
      }
      return Filter.not(Filter.equal(notFrom.substring(0, equals), notFrom.substring(equals + 1)));
    }
  }

  static ObjectNode json(Cursor cursor) {
    ObjectNode json =
        Json.object()
            .put("timeline", IdentifierText.write(cursor.timeline().identifier()))
            .put("reader", cursor.reader())
            .put("sequence_id", cursor.sequenceId());
    cursor.updateTime().ifPresent(time -> json.put("update_time_ms", time.toEpochMilli()));
    return json;
  }

  private static String unreadCell(ObjectNode row) {
    if (!row.has("unread")) {
      return "";
    }
    long unchecked = row.path("unchecked").asLong();
    return Humans.count(row.path("unread").asLong() - unchecked)
        + (row.path("capped").asBoolean() ? "+" : "");
  }

  private static ObjectNode json(Conversation row) {
    TidelineException error = row.error();
    if (error != null) {
      return EntryJson.failed(row.timeline(), error);
    }
    Unread unread =
        new Unread(row.unreadCount(), row.coverage().lastSequenceId(), row.cursorSequenceId(), 0);
    return json(new UnreadResult(row.timeline(), unread, null)).put("capped", row.unreadCapped());
  }

  private static ObjectNode json(UnreadResult result) {
    if (result.error() != null) {
      return EntryJson.failed(result.timeline(), result.error());
    }
    Unread unread = result.orThrow();
    return Json.object()
        .put("timeline", IdentifierText.write(result.timeline().identifier()))
        .put("unread", unread.count())
        .put("unchecked", unread.uncheckedCount())
        .put("capped", unread.isCapped())
        .put("last_sequence_id", unread.lastSequenceId())
        .put("cursor_sequence_id", unread.cursorSequenceId());
  }
}
