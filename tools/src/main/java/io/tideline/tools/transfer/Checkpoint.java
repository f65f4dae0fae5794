package io.tideline.tools.transfer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.chat.TimePattern;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Optional;

/**
 * How far an import is, as kept in its checkpoint file: one JSON object.
 *
 * @param target what is written and where; a checkpoint of another target says nothing
 * @param line the last line that is acknowledged together with all before it, 0 for none
 * @param chain {@link LineKeys#chain} at that line
 * @param attemptedSinceMillis since when later lines may have been written in part, 0 if none was
 * @param lineKeysThrough the last line that may have been sent with its key of {@link LineKeys}
 * @param times what earlier runs were told about the log's times
 * @param endLine where the log ended when a run last reached its end, 0 if none has
 */
record Checkpoint(
    Target target,
    long line,
    String chain,
    long attemptedSinceMillis,
    long lineKeysThrough,
    TimeFormat times,
    long endLine) {

  private static final String FORMAT = "tideline-import-checkpoint";

  /** Its imports took every time for milliseconds, and their keys from {@link LineKeys}. */
  private static final int VERSION_LINE_KEYS = 1;

  private static final int VERSION = 2;

  /**
   * What an import writes. Store ids are never reused, so a store that was dropped and made again
   * is another target. A cluster that was wiped can have its id and its store ids again.
   *
   * @param clusterId the cluster
   * @param conversationsStoreId id of the conversations store
   * @param createdMillis when the conversations store was created, 0 if the checkpoint does not say
   */
  record Target(String clusterId, long conversationsStoreId, long createdMillis) {
    boolean isSameAs(Target other) {
      boolean wasWiped =
          createdMillis != 0 && other.createdMillis != 0 && createdMillis != other.createdMillis;
      return clusterId.equals(other.clusterId)
          && conversationsStoreId == other.conversationsStoreId
          && !wasWiped;
    }
  }

  static Checkpoint start(Target target) {
    return new Checkpoint(target, 0, "", 0, 0, TimeFormat.UNKNOWN, 0);
  }

  Checkpoint with(Target other) {
    return new Checkpoint(
        other, line, chain, attemptedSinceMillis, lineKeysThrough, times, endLine);
  }

  /** Whether any line may have been written. */
  boolean isBegun() {
    return line > 0 || isUnfinished();
  }

  /** Whether lines after {@link #line} may have reached their timelines. */
  boolean isUnfinished() {
    return attemptedSinceMillis != 0;
  }

  /** For another log into the same target, which may meet what this one left unfinished. */
  Checkpoint rewound() {
    return new Checkpoint(target, 0, "", attemptedSinceMillis, 0, TimeFormat.UNKNOWN, 0);
  }

  /**
   * Reads the checkpoint in {@code file}.
   *
   * @return empty if there is no such file
   * @throws ToolException if it is not a checkpoint or of a newer version
   */
  static Optional<Checkpoint> read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    ObjectNode json;
    try {
      json = Json.parseObject(Files.readString(file));
    } catch (IllegalArgumentException | CharacterCodingException damaged) {
      throw unusable(file, "is damaged: " + damaged.getMessage());
    }
    if (!FORMAT.equals(json.path("format").asText())) {
      throw unusable(file, "is not a checkpoint of an import");
    }
    Target target =
        new Target(
            json.path("cluster_id").asText(),
            json.path("conversations_store_id").asLong(),
            json.path("conversations_created_ms").asLong());
    long line = json.path("line").asLong();
    String chain = json.path("chain").asText();
    long since = json.path("attempted_since_ms").asLong();
    return switch (json.path("version").asInt()) {
      case VERSION_LINE_KEYS -> {
        long attempted = json.path("attempted_through").asLong();
        TimeFormat times = attempted > 0 ? TimeFormat.MILLIS : TimeFormat.UNKNOWN;
        yield Optional.of(
            attempted > line
                ? new Checkpoint(target, line, chain, since, attempted, times, 0)
                : new Checkpoint(target, line, chain, 0, 0, times, line));
      }
      case VERSION -> {
        TimeFormat times = times(file, json);
        long lineKeysThrough = json.path("line_keys_through").asLong();
        long endLine = json.path("end_line").asLong();
        yield Optional.of(
            new Checkpoint(target, line, chain, since, lineKeysThrough, times, endLine));
      }
      default ->
          throw unusable(
              file,
              "has version " + json.path("version") + ", this program knows 1 and " + VERSION);
    };
  }

  private static TimeFormat times(Path file, ObjectNode json) {
    try {
      return new TimeFormat(
          json.optional("time_unit")
              .map(unit -> TimeFormat.Unit.valueOf(unit.asText().toUpperCase(Locale.ROOT))),
          json.optional("time_zone").map(zone -> ZoneId.of(zone.asText())),
          json.optional("date_order")
              .map(order -> TimeFormat.DateOrder.valueOf(order.asText().toUpperCase(Locale.ROOT))),
          json.optional("time_format").map(pattern -> new TimePattern(pattern.asText())));
    } catch (IllegalArgumentException | DateTimeException unknown) {
      throw unusable(file, "is damaged: " + unknown.getMessage());
    }
  }

  private static ToolException unusable(Path file, String why) {
    return new ToolException(
        ExitCode.DATA,
        "the checkpoint " + file + " " + why,
        "Remove it or name another one with --checkpoint: the import then begins at the first line"
            + " and writes what the stores lack.");
  }

  /**
   * Replaces {@code file} with this checkpoint: after a crash there is the old one or the new one.
   */
  void write(Path file) throws IOException {
    ObjectNode json = Json.object();
    json.put("format", FORMAT).put("version", VERSION);
    json.put("cluster_id", target.clusterId());
    json.put("conversations_store_id", target.conversationsStoreId());
    if (target.createdMillis() != 0) {
      json.put("conversations_created_ms", target.createdMillis());
    }
    json.put("line", line).put("chain", chain).put("end_line", endLine);
    json.put("attempted_since_ms", attemptedSinceMillis);
    json.put("line_keys_through", lineKeysThrough);
    times.unit().ifPresent(unit -> json.put("time_unit", unit.toString()));
    times.zone().ifPresent(zone -> json.put("time_zone", zone.getId()));
    times.order().ifPresent(order -> json.put("date_order", order.toString()));
    times.pattern().ifPresent(pattern -> json.put("time_format", pattern.toString()));
    DurableFiles.replace(file, (Json.write(json) + "\n").getBytes(StandardCharsets.UTF_8));
  }
}
