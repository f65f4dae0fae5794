package io.tideline.tools.messenger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.Entry;
import io.tideline.client.Filter;
import io.tideline.client.Messenger;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.EntryJson;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints what is new for a user's device. */
@Command(
    name = "sync",
    description = "Print what is new for a user's device, and its next position.",
    footer = {
      "",
      "With --output json: one object a page, with its events and the position after them.",
      "",
      "Examples:",
      "  tideline messenger sync chat bob",
      "  tideline messenger sync chat bob --position now --follow",
      "  tideline messenger sync chat bob --state --recent 20",
    })
public final class DeviceSyncCommand extends MessengerCommand {
  private static final Duration POLL = Duration.ofSeconds(1);

  private static final List<Column> COLUMNS =
      List.of(
          Column.text("CONVERSATION", "conversation"),
          Column.id("ID", "sequence_id"),
          Column.text("EVENT", "kind"),
          new Column("CONTENT", false, DeviceSyncCommand::content));

  @Parameters(index = "1", paramLabel = "USER", description = "Name of the user.")
  private String user;

  @Option(
      names = "--position",
      paramLabel = "POSITION",
      defaultValue = "start",
      description = "What an earlier sync has printed, or now, or start (default).")
  private String position;

  @Option(names = "--follow", description = "Go on printing events as they come.")
  private boolean follow;

  @Option(
      names = "--state",
      description = "Also print changes of membership, meta and cursor, and removed ids.")
  private boolean state;

  @Option(
      names = "--recent",
      paramLabel = "N",
      description = "With --state: if far behind, only each conversation's last N messages.")
  private @Nullable Integer recent;

  @Option(
      names = "--not-counting",
      paramLabel = "FIELD",
      description =
          "With --state: rows leave out the messages that have this field, such as thread.")
  private @Nullable String uncounted;

  public DeviceSyncCommand(ToolContext context) {
    super(context);
  }

  @Override
  int run(Messenger chat, Output output) throws InterruptedException {
    DevicePosition next = start();
    if (follow) {
      follow(chat, next, output);
      return ExitCode.OK;
    }
    DevicePage page;
    do {
      page = chat.sync(user, next, options());
      print(page, output);
      next = page.position();
    } while (page.hasMore());
    if (!output.isJson()) {
      output.note("Go on with --position=" + text(next));
    }
    return ExitCode.OK;
  }

  private void follow(Messenger chat, DevicePosition start, Output output)
      throws InterruptedException {
    try (DeviceTail tail = chat.tail(user, start, options())) {
      while (!tail.isClosed()) {
        tail.next(POLL).ifPresent(page -> print(page, output));
      }
    }
  }

  private DeviceOptions options() {
    if ((recent != null || uncounted != null) && !state) {
      throw wrong((recent != null ? "--recent" : "--not-counting") + " needs --state");
    }
    DeviceOptions options = state ? DeviceOptions.defaults().withState() : DeviceOptions.defaults();
    if (uncounted != null) {
      options = options.whereMessage(Filter.not(Filter.exists(uncounted)));
    }
    return recent == null ? options : options.withRecent(recent);
  }

  private DevicePosition start() {
    try {
      return switch (position) {
        case "start" -> DevicePosition.START;
        case "now" -> DevicePosition.NOW;
        default -> DevicePosition.fromBytes(Base64.getUrlDecoder().decode(position));
      };
    } catch (IllegalArgumentException malformed) {
      throw wrong("--position is not one that a sync has printed: " + malformed.getMessage());
    }
  }

  private static String text(DevicePosition position) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(position.toBytes());
  }

  private static void print(DevicePage page, Output output) {
    List<ObjectNode> events = page.events().stream().map(DeviceSyncCommand::json).toList();
    if (output.isJson()) {
      ObjectNode json = Json.object();
      json.putArray("events").addAll(events);
      output.done("", json.put("position", text(page.position())));
    } else if (!events.isEmpty()) {
      output.list(COLUMNS, events.stream(), "");
    }
  }

  private static ObjectNode json(DeviceEvent event) {
    ObjectNode json =
        Json.object()
            .put("kind", event.kind().name().toLowerCase(Locale.ROOT))
            .put("conversation", event.conversation())
            .put("sequence_id", event.sequenceId());
    event.entry().ifPresent(entry -> json.set("entry", EntryJson.write(entry)));
    event.expireTime().ifPresent(time -> json.put("expire_time_ms", time.toEpochMilli()));
    event.entry().flatMap(Entry::ttl).ifPresent(ttl -> json.put("ttl_ms", ttl.toMillis()));
    event.state().ifPresent(view -> json.set("state", ConversationJson.write(view)));
    if (event.isFilteredOut()) {
      json.put("filtered_out", true);
    }
    return event.entry().filter(Entry::isWithheld).isPresent() ? json.put("withheld", true) : json;
  }

  private static String content(ObjectNode event) {
    if (event.get("state") instanceof ObjectNode state) {
      return ConversationJson.summary(state);
    }
    if (event.has("withheld")) {
      return "(edited after the user left)";
    }
    return event.get("entry") instanceof ObjectNode entry ? EntryJson.content(entry) : "";
  }
}
