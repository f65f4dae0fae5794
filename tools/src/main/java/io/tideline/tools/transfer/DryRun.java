package io.tideline.tools.transfer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.StoreInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LogRecord;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.StoreLookup;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code import --dry-run}: reads all input, and shows its first rows and its counts. */
final class DryRun {
  private static final int ROWS = 10;
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("CONVERSATION", ChatFormat.CONVERSATION),
          Column.time("TIME", ChatFormat.TIME_MILLIS),
          Column.text("SENDER", ChatFormat.SENDER),
          Column.text("TEXT", ChatFormat.TEXT));

  private final ToolContext context;
  private final Output output;
  private final ImportOptions options;
  private final ImportFile file;
  private long oversized;

  DryRun(ToolContext context, Output output, ImportOptions options, ImportFile file) {
    this.context = context;
    this.output = output;
    this.options = options;
    this.file = file;
  }

  /** Asks the cluster only about its size limit and the store, and does without an answer. */
  void run(TidelineClient client, boolean importTime) throws IOException {
    boolean isDated = file.format().hasTimes();
    boolean wantsOwnTimes = isDated && !importTime;
    int bytesMax = 0;
    EntryTimes times = wantsOwnTimes ? own(Optional.empty()) : EntryTimes.ofTheImport(isDated);
    try {
      bytesMax = client.access().caller().messageBytesMax();
      if (wantsOwnTimes) {
        times = times(client);
      }
    } catch (TidelineException unanswered) {
      output.warn(
          "warning: the size limit and the store's TTL were not checked: "
              + unanswered.getMessage());
    }
    try (ImportInput input = file.openChecked(options.times(), times)) {
      Survey survey = input.survey();
      SizeLimit limit = new SizeLimit(bytesMax, isDated);
      output.list(COLUMNS, firstRows(input, limit).stream(), "");
      output.gap();
      survey.bad().shown().forEach(bad -> context.err().println("skipped " + bad));
      survey.warnings(options.target()).forEach(output::warn);
      LeftOut leftOut =
          new LeftOut(
              survey.leftOut(),
              survey.unstored(),
              survey.unread(),
              survey.bad().count(),
              survey.expired(),
              0);
      output.done(sentence(survey) + leftOut.sentences(), json(survey, leftOut));
    }
  }

  private EntryTimes times(TidelineClient client) {
    Optional<StoreInfo> store = StoreLookup.find(client, options.target().conversations());
    store.ifPresent(ChatStores::requireFit);
    Optional<String> refusal = store.flatMap(found -> StoreTimes.refusal(client, found.name()));
    refusal.ifPresent(output::warn);
    return refusal.isPresent() ? EntryTimes.ofTheImport(true) : own(store);
  }

  private EntryTimes own(Optional<StoreInfo> store) {
    return EntryTimes.own(store.flatMap(found -> found.options().ttl()), context.wallClock());
  }

  /** Goes on to the end, to meet every message that is too large. */
  private List<ObjectNode> firstRows(ImportInput input, SizeLimit limit) throws IOException {
    List<ObjectNode> rows = new ArrayList<>();
    for (LogRecord record = input.next(); record != null; record = input.next()) {
      if (rows.size() == ROWS && !limit.mayRefuse(record)) {
        continue;
      }
      try {
        ChatMessage message = input.parse(record);
        limit.check(record, message);
        if (rows.size() < ROWS) {
          ObjectNode row = Json.parseObject(message.toJson());
          rows.add(file.format().hasTimes() ? row : row.putNull(ChatFormat.TIME_MILLIS));
        }
      } catch (MalformedLineException tooLarge) {
        BadRecords bad = input.survey().bad();
        if (bad.count() >= options.skipBad()) {
          throw new ToolException(
              ExitCode.DATA,
              record.place() + ": " + tooLarge.reason(),
              "Correct it, or skip up to N malformed records with --skip-bad N. Nothing was written.",
              tooLarge);
        }
        bad.add(record.place(), tooLarge.reason());
        oversized++;
      }
    }
    return rows;
  }

  private boolean hasTimes(Survey survey) {
    return file.format().hasTimes() && survey.messages() > 0;
  }

  private String sentence(Survey survey) {
    return "Dry run: read %s of %s%s from %s. Nothing was written."
        .formatted(
            Humans.count(survey.messages() - oversized, "message"),
            Humans.count(survey.conversations(), "conversation"),
            hasTimes(survey)
                ? " (%s to %s)"
                    .formatted(
                        Humans.time(survey.oldestMillis()), Humans.time(survey.newestMillis()))
                : "",
            file.format().description());
  }

  private ObjectNode json(Survey survey, LeftOut leftOut) {
    ObjectNode json =
        Json.object()
            .put("dry_run", true)
            .put("format", file.format().toString())
            .put("conversations", survey.conversations())
            .put("messages", survey.messages() - oversized)
            .put("bad_lines", leftOut.malformed());
    if (hasTimes(survey)) {
      json.put("oldest_ts_ms", survey.oldestMillis()).put("newest_ts_ms", survey.newestMillis());
    }
    return leftOut.addTo(json);
  }
}
