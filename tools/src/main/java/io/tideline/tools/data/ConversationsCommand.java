package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Conversation;
import io.tideline.client.ConversationListSpec;
import io.tideline.client.ConversationPage;
import io.tideline.client.Entry;
import io.tideline.client.Filter;
import io.tideline.client.Identifier;
import io.tideline.client.Projection;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline timeline conversations}: a conversation list. */
@Command(
    name = "conversations",
    description = "List timelines by their last message, newest first, with unread counts.",
    footer = {
      "",
      "Lists the named timelines, those with a prefix, or a user's memberships; else the whole store.",
      "Announced changes and recalled entries are no messages. A + means that counting stopped.",
      "",
      "Examples:",
      "  tideline timeline conversations sessions --prefix agent-7 --meta",
      "  tideline timeline conversations rooms --memberships joined --prefix ana --reader ana",
      "  tideline timeline conversations rooms lunch work --reader ana --not-from sender=ana",
    })
public final class ConversationsCommand implements Callable<Integer> {

  private static final int PAGE_SIZE_MAX = 1_000;

  private final ToolContext context;
  @Mixin private StoreTarget target;

  @Parameters(index = "1..*", paramLabel = "TIMELINE", description = TimelineArguments.TIMELINE)
  private List<String> timelines = new ArrayList<>();

  @Option(
      names = "--prefix",
      paramLabel = "FIELD,…",
      description = "Leading identifier fields; with --memberships, those that name the user.")
  private @Nullable String prefix;

  @Option(
      names = "--memberships",
      paramLabel = "STORE",
      description = "List the timelines for which this store has meta under the prefix.")
  private @Nullable String memberships;

  @Option(
      names = {"-r", "--reader"},
      paramLabel = "NAME",
      description = "Count the messages after this reader's cursors, up to 1,000.")
  private @Nullable String reader;

  @Option(
      names = "--not-from",
      paramLabel = "FIELD=TEXT",
      description = "Do not count messages with this text in this field: the reader's own.")
  private @Nullable String notFrom;

  @Option(
      names = "--having",
      paramLabel = "FIELD",
      description = "Only entries with this field are messages.")
  private @Nullable String having;

  @Option(names = "--meta", description = "Also show the meta, and the membership record.")
  private boolean meta;

  @Option(
      names = {"-n", "--limit"},
      paramLabel = "N",
      defaultValue = "100",
      description = "Timelines at most; 0 for all (default: ${DEFAULT-VALUE}).")
  private int limit;

  public ConversationsCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (limit < 0) {
      throw target.wrong("--limit must be 0 or more, got " + limit);
    }
    if (!timelines.isEmpty() && (prefix != null || memberships != null)) {
      throw target.wrong("name timelines, or give --prefix or --memberships, but not both");
    }
    if (notFrom != null && reader == null) {
      throw target.wrong("--not-from needs --reader");
    }
    try (TidelineClient client = target.connect()) {
      return print(client, withOptions(selection(client)));
    }
  }

  private ConversationListSpec selection(TidelineClient client) {
    if (!timelines.isEmpty()) {
      return ConversationListSpec.named(
          target.store(), timelines.stream().map(target.arguments(client)::identifier).toList());
    }
    if (memberships == null) {
      return ConversationListSpec.prefix(target.store(), prefixIn(target.store(), client));
    }
    ConversationListSpec spec =
        ConversationListSpec.memberships(
            target.store(), memberships, prefixIn(memberships, client));
    return meta ? spec.withMembershipFields(Projection.all()) : spec;
  }

  private Object[] prefixIn(String store, TidelineClient client) {
    if (prefix == null) {
      return new Object[0];
    }
    try {
      return IdentifierText.parsePrefix(
              prefix, client.stores().describe(store).store().identifierSchema())
          .toArray();
    } catch (IllegalArgumentException wrong) {
      throw target.wrong(wrong);
    }
  }

  private ConversationListSpec withOptions(ConversationListSpec selection) {
    ConversationListSpec spec = meta ? selection.withMeta(Projection.all()) : selection;
    spec = having == null ? spec : spec.whereMessage(Filter.exists(having));
    spec = reader == null ? spec : spec.withReader(reader).withUnreadLimit(PAGE_SIZE_MAX);
    if (notFrom == null) {
      return spec;
    }
    int equals = notFrom.indexOf('=');
    if (equals < 1) {
      throw target.wrong("--not-from '" + notFrom + "' is not FIELD=TEXT, like sender=ana");
    }
    return spec.withUnreadNotFrom(notFrom.substring(0, equals), notFrom.substring(equals + 1));
  }

  /** Timelines that could not be read come last, each once. */
  private int print(TidelineClient client, ConversationListSpec spec) {
    List<ObjectNode> rows = new ArrayList<>();
    Map<Identifier, ObjectNode> failed = new LinkedHashMap<>();
    byte[] token = {};
    do {
      int wanted = limit == 0 ? PAGE_SIZE_MAX : Math.min(PAGE_SIZE_MAX, limit - rows.size());
      ConversationPage page =
          client.conversationPage(spec.withPageSize(wanted).withPageToken(token));
      for (Conversation one : page.conversations()) {
        if (one.error() == null) {
          rows.add(row(one));
        } else {
          failed.put(one.timeline().identifier(), EntryJson.failed(one.timeline(), one.error()));
        }
      }
      token = page.nextPageToken();
    } while (token.length > 0 && (limit == 0 || rows.size() < limit));
    Output output = target.output(context);
    output.list(
        columns(),
        Stream.concat(rows.stream(), failed.values().stream()),
        "There is no conversation.");
    if (token.length > 0) {
      output.warn("There are more than these %d. List all with --limit 0.".formatted(limit));
    }
    return ExitCode.okIf(failed.isEmpty());
  }

  private List<Column> columns() {
    List<Column> columns = new ArrayList<>(List.of(Column.text("TIMELINE", "timeline")));
    if (reader != null) {
      columns.add(new Column("UNREAD", true, ConversationsCommand::unreadCell));
    }
    columns.addAll(EntryJson.ENTRY_COLUMNS);
    if (meta) {
      columns.add(new Column("META", false, row -> jsonCell(row, "meta")));
      if (memberships != null) {
        columns.add(new Column("MEMBERSHIP", false, row -> jsonCell(row, "membership")));
      }
    }
    return columns;
  }

  private static String unreadCell(ObjectNode row) {
    return row.has("unread")
        ? Humans.count(row.path("unread").asLong()) + (row.path("capped").asBoolean() ? "+" : "")
        : "";
  }

  private static String jsonCell(ObjectNode row, String field) {
    return row.path(field).isEmpty() ? "" : Json.write(row.path(field));
  }

  private ObjectNode row(Conversation conversation) {
    ObjectNode row =
        Json.object().put("timeline", IdentifierText.write(conversation.timeline().identifier()));
    Entry last = conversation.lastMessage();
    if (last != null) {
      row.setAll(EntryJson.write(last));
    }
    if (reader != null) {
      row.put("unread", conversation.unreadCount())
          .put("capped", conversation.unreadCapped())
          .put("cursor_sequence_id", conversation.cursorSequenceId());
    }
    if (meta) {
      row.set("meta", ValueJson.write(conversation.meta()));
      if (memberships != null) {
        row.set("membership", ValueJson.write(conversation.membership()));
      }
    }
    row.set("coverage", EntryJson.write(conversation.coverage()));
    return row;
  }
}
