package io.tideline.tools.delivery;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Cursor;
import io.tideline.client.DeliveryReport;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** Prints a report: the verdict, the steps, and a table of cursors. */
final class ReportPrinter {

  private static final List<Column> STEPS =
      List.of(
          step("Message", "message"),
          step("Membership", "membership"),
          step("Inbox", "inbox"),
          step("Cursors", "reading"));

  private static final List<Column> CURSORS =
      List.of(
          Column.text("READER", "reader"),
          Column.text("STORE", "store"),
          Column.id("ID", "sequence_id"),
          new Column("REACHED", false, ReportPrinter::reachedCell),
          Column.time("MOVED", "update_time_ms"));

  private ReportPrinter() {}

  static void print(DeliveryReport report, DeliveryStores stores, Output output) {
    ObjectNode json = json(report, stores);
    output.done(List.of(report.summary(), report.advice()), json);
    if (output.isJson()) {
      return;
    }
    output.gap();
    output.record(STEPS, json);
    if (!report.cursors().isEmpty()) {
      output.gap();
      output.list(CURSORS, Json.objects(json, "cursors"), "");
    }
  }

  private static Column step(String title, String field) {
    return new Column(
        title,
        false,
        report -> {
          ObjectNode step = (ObjectNode) report.path(field);
          String store = step.has("store") ? step.path("store").asText() : "";
          String time =
              step.has("append_time_ms")
                  ? ", " + Humans.time(step.path("append_time_ms").asLong())
                  : "";
          return "%-7s  %s%s"
              .formatted(
                  step.path("status").asText(),
                  step.path("summary").asText(),
                  store.isEmpty() ? "" : " (" + store + time + ")");
        });
  }

  private static String reachedCell(ObjectNode cursor) {
    if (!cursor.has("reached")) {
      return "-";
    }
    return cursor.path("reached").asBoolean() ? "yes" : "no";
  }

  private static ObjectNode json(DeliveryReport report, DeliveryStores stores) {
    ObjectNode json =
        Json.object()
            .put("verdict", lower(report.verdict()))
            .put("status", lower(report.status()))
            .put("summary", report.summary())
            .put("advice", report.advice());
    json.set("message", json(report.message(), stores.conversations()));
    json.set("membership", json(report.membership(), stores.memberships()));
    json.set("inbox", json(report.inbox(), stores.inboxes()));
    json.set("reading", json(report.reading(), ""));
    ArrayNode cursors = json.putArray("cursors");
    report.cursors().forEach(position -> cursors.add(json(position)));
    return json;
  }

  private static ObjectNode json(DeliveryReport.Step step, String store) {
    ObjectNode json =
        Json.object()
            .put("finding", lower(step.finding()))
            .put("status", lower(step.status()))
            .put("summary", step.summary());
    if (!store.isEmpty()) {
      json.put("store", store);
    }
    if (step.sequenceId() != null) {
      json.put("sequence_id", step.sequenceId());
    }
    Instant time = step.appendTime();
    return time == null ? json : json.put("append_time_ms", time.toEpochMilli());
  }

  private static ObjectNode json(DeliveryReport.Position position) {
    Cursor cursor = position.cursor();
    ObjectNode json =
        Json.object()
            .put("reader", cursor.reader())
            .put("store", cursor.timeline().store())
            .put("sequence_id", cursor.sequenceId());
    cursor.updateTime().ifPresent(time -> json.put("update_time_ms", time.toEpochMilli()));
    return position.reached() == null ? json : json.put("reached", position.reached());
  }

  private static String lower(String name) {
    return name.toLowerCase(Locale.ROOT);
  }
}
