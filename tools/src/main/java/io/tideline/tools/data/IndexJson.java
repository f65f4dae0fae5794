package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Value;
import io.tideline.client.search.AggregateResult;
import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.FieldType;
import io.tideline.client.search.Group;
import io.tideline.client.search.GroupBy;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexReplica;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.IndexStatus;
import io.tideline.client.search.Query;
import io.tideline.client.search.TextAnalyzer;
import io.tideline.client.search.TextFolding;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.query.SchemaText;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** An index as a JSON object, and the tables that show it. */
final class IndexJson {
  private static final List<Column> COLUMNS =
      List.of(
          Column.text("STORE", "store"),
          Column.text("INDEX", "index"),
          Column.number("GENERATION", "generation"),
          new Column("STATE", false, IndexJson::state),
          Column.number("DOCUMENTS", "documents"),
          Column.size("SIZE", "bytes"),
          Column.number("BACKLOG", "backlog"));

  private static final List<Column> FIELD_COLUMNS =
      List.of(
          Column.text("FIELD", "name"),
          Column.text("TYPE", "type"),
          Column.text("OPTION", "options"),
          Column.number("DIRTY", "dirty"));

  private static final List<Column> REPLICA_COLUMNS =
      List.of(
          Column.id("PARTITION", "partition_id"),
          Column.text("NODE", "node_id"),
          Column.text("STATE", "state"),
          Column.number("DOCUMENTS", "documents"),
          Column.size("SIZE", "bytes"),
          Column.number("BACKLOG", "backlog"),
          new Column("DETAIL", false, IndexJson::detail));

  private IndexJson() {}

  static ObjectNode write(IndexTarget target, IndexSchema schema) {
    ObjectNode json = Json.object().put("store", target.store());
    json.put("index", StoreJson.lower(target.kind())).put("generation", schema.generation());
    ArrayNode fields = json.putArray("fields");
    for (IndexField field : schema.fields()) {
      IndexField tokenized =
          new IndexField(field.name(), field.type(), field.analyzer(), field.suffixes());
      fields
          .addObject()
          .put("name", field.name())
          .put("type", SchemaText.write(field.type()))
          .put("option", String.join(":", SchemaText.options(tokenized)))
          .put("options", String.join(":", SchemaText.options(field)))
          .put("language", field.language())
          .put("folding", folding(field));
    }
    return json;
  }

  /** Empty for a field that has none. */
  private static String folding(IndexField field) {
    boolean folds =
        field.type() == FieldType.TEXT
            && (field.analyzer() == TextAnalyzer.DEFAULT || field.analyzer() == TextAnalyzer.NGRAM);
    return !folds ? "" : field.folding() == TextFolding.CASE ? "case" : "full";
  }

  /** Documents are counted once; bytes and backlog are those of all replicas together. */
  static void addSums(ObjectNode json, IndexStatus status) {
    List<IndexReplica> replicas = status.replicas();
    json.put("built", status.isBuilt()).put("fraction_built", status.fractionBuilt());
    json.put("replica_count", replicas.size());
    json.put(
        "ready_count",
        replicas.stream().filter(r -> r.state() == IndexReplica.State.READY).count());
    json.put("documents", sum(status, IndexReplica::documents));
    json.put("bytes", replicas.stream().mapToLong(IndexReplica::bytes).sum());
    json.put("backlog", replicas.stream().mapToLong(IndexReplica::backlog).sum());
  }

  /** A figure summed over the partitions, of each that of the replica which is furthest. */
  static long sum(IndexStatus status, ToLongFunction<IndexReplica> figure) {
    return status.replicas().stream()
        .collect(Collectors.toMap(IndexReplica::partitionId, figure::applyAsLong, Math::max))
        .values()
        .stream()
        .mapToLong(Long::longValue)
        .sum();
  }

  /** What to ask for {@link #addDirty}. A partition that fails does not hide the rest. */
  static AggregateSpec dirtyValues(IndexTarget target) {
    return AggregateSpec.builder(target.store(), Query.exists(IndexField.DIRTY))
        .index(target.kind())
        .groupBy(GroupBy.value(IndexField.DIRTY))
        .allowPartial()
        .build();
  }

  static void addDirty(ObjectNode json, AggregateResult dirty) {
    json.put("dirty_partial", dirty.coverage().isPartial());
    for (ObjectNode field : Json.objects(json, "fields").toList()) {
      Optional<Value> name = Optional.of(Value.of(field.path("name").asText()));
      field.put(
          "dirty",
          dirty.groups().stream()
              .filter(group -> group.keys().getFirst().value().equals(name))
              .mapToLong(Group::count)
              .sum());
    }
  }

  static void addReplicas(ObjectNode json, IndexStatus status) {
    ArrayNode replicas = json.putArray("replicas");
    for (IndexReplica replica : status.replicas()) {
      replicas
          .addObject()
          .put("partition_id", replica.partitionId())
          .put("node_id", replica.nodeId())
          .put("state", StoreJson.lower(replica.state()))
          .put("documents", replica.documents())
          .put("bytes", replica.bytes())
          .put("backlog", replica.backlog())
          .put("timelines_built", replica.timelinesBuilt())
          .put("timelines_total", replica.timelinesTotal())
          .put("detail", replica.detail());
    }
  }

  /** A sentence for each replica that has failed or cannot be reached. */
  static List<String> troubles(IndexStatus status) {
    return status.replicas().stream()
        .filter(replica -> !replica.detail().isEmpty())
        .map(
            replica ->
                "Partition "
                    + replica.partitionId()
                    + " on "
                    + replica.nodeId()
                    + ", "
                    + StoreJson.lower(replica.state())
                    + ": "
                    + replica.detail())
        .toList();
  }

  static void print(ObjectNode json, boolean allReplicas, Output output) {
    output.record(COLUMNS, json);
    if (output.isJson()) {
      return;
    }
    output.gap();
    output.list(FIELD_COLUMNS, Json.objects(json, "fields"), "");
    if (!json.has("dirty_partial")) {
      output.note("DIRTY is counted when the index is built.");
    } else if (json.path("dirty_partial").asBoolean()) {
      output.note("DIRTY may be too low: not all partitions have answered.");
    }
    List<ObjectNode> replicas =
        Json.objects(json, "replicas")
            .filter(replica -> allReplicas || !replica.path("state").asText().equals("ready"))
            .toList();
    if (!replicas.isEmpty()) {
      output.gap();
      output.list(REPLICA_COLUMNS, replicas.stream(), "");
    }
  }

  private static String state(ObjectNode json) {
    String ready =
        "ready on "
            + json.path("ready_count").asLong()
            + " of "
            + json.path("replica_count").asLong()
            + " replicas";
    return json.path("built").asBoolean()
        ? ready
        : (int) (json.path("fraction_built").asDouble() * 100) + " % built, " + ready;
  }

  private static String detail(ObjectNode replica) {
    return replica.path("timelines_total").asLong() > 0
        ? Humans.count(replica.path("timelines_built").asLong())
            + " of about "
            + Humans.count(replica.path("timelines_total").asLong())
            + " timelines"
        : replica.path("detail").asText();
  }
}
