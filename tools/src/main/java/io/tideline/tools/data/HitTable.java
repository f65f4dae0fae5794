package io.tideline.tools.data;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.SearchSpec;
import io.tideline.server.json.JsonPath;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.TextWidth;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Prints hits: their matches marked, their neighbours around them. */
final class HitTable {
  /** Characters kept before the first match: cells are cut at their end, and it must be seen. */
  private static final int LEAD_MAX = 24;

  private final Output output;
  private final boolean withNeighbours;
  private final List<Column> columns = new ArrayList<>();

  HitTable(SearchSpec spec, IndexKind kind, Output output) {
    this.output = output;
    this.withNeighbours = spec.entriesBefore() > 0;
    columns.add(Column.text("TIMELINE", "timeline"));
    if (kind == IndexKind.META) {
      columns.add(Column.time("UPDATED", "update_time_ms"));
    } else {
      columns.add(Column.id("ID", "sequence_id"));
      columns.add(Column.time("APPENDED", "append_time_ms"));
    }
    if (HitJson.hasScores(spec)) {
      columns.add(new Column("SCORE", true, HitTable::score));
    }
    columns.add(new Column(kind == IndexKind.META ? "FIELDS" : "CONTENT", false, this::content));
  }

  /** Prints one page of what {@link HitJson} has written. */
  void print(List<ObjectNode> hits) {
    output.list(columns, (withNeighbours && !output.isJson() ? around(hits) : hits).stream(), "");
  }

  /** Only the rows of hits name their timeline; an empty row lies between two hits. */
  private static List<ObjectNode> around(List<ObjectNode> hits) {
    List<ObjectNode> rows = new ArrayList<>();
    for (ObjectNode hit : hits) {
      if (!rows.isEmpty()) {
        rows.add(Json.object());
      }
      Json.objects(hit, "before").forEach(rows::add);
      rows.add(hit);
      Json.objects(hit, "after").forEach(rows::add);
      if (hit.path("neighbours_cut").asBoolean()) {
        rows.add(Json.object().put("error", "(further neighbours are too large)"));
      }
    }
    return rows;
  }

  private static String score(ObjectNode row) {
    return row.has("score") ? String.format(Locale.ROOT, "%.2f", row.path("score").asDouble()) : "";
  }

  /** The fields, those that have matched first. */
  private String content(ObjectNode row) {
    if (!row.has("highlights")) {
      return EntryJson.content(row);
    }
    ObjectNode shown = Json.object();
    for (var field : row.path("highlights").properties()) {
      if (new JsonPath(field.getKey()).fieldNames().stream().anyMatch(row.path("fields")::has)) {
        shown.put(field.getKey(), marked(field.getValue()));
      }
    }
    row.path("fields")
        .properties()
        .forEach(field -> shown.putIfAbsent(field.getKey(), field.getValue()));
    return Json.write(shown);
  }

  private String marked(JsonNode fragments) {
    List<String> parts = new ArrayList<>();
    for (JsonNode fragment : fragments) {
      StringBuilder part = new StringBuilder();
      for (JsonNode span : fragment) {
        String text = span.path("text").asText();
        if (span.path("matched").asBoolean()) {
          part.append(output.marked(text));
        } else {
          part.append(part.isEmpty() ? TextWidth.end(text, LEAD_MAX) : text);
        }
      }
      parts.add(part.toString());
    }
    return String.join(" … ", parts);
  }
}
