package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.PartitionInfo;
import io.tideline.client.StoreDefinition;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.query.SchemaText;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Stores and partitions as JSON objects, and which columns show them. */
final class StoreJson {
  static final List<Column> COLUMNS =
      List.of(
          Column.text("STORE", "name"),
          Column.text("IDENTIFIER", "identifier"),
          Column.text("MODE", "sequence_mode"),
          duration("TTL", "ttl_ms"),
          Column.number("RETAIN", "retention_max_entries"),
          Column.size("RETAIN BYTES", "retention_max_bytes"),
          duration("DEDUP", "dedup_window_ms"),
          Column.number("REPLICAS", "replicas"),
          Column.text("DISKS", "storage_type"),
          Column.time("CREATED", "create_time_ms"),
          Column.time("DROPPED", "drop_time_ms"));

  /** Of one store; a list has no room for all. */
  static final List<Column> DETAIL_COLUMNS =
      Stream.concat(
              COLUMNS.stream(),
              Stream.of(
                  Column.text("TIME IDS", "time_ids"),
                  duration("COLD AFTER", "cold_after_ms"),
                  Column.size("HOT TABLES", "hot_table_bytes"),
                  Column.size("COLD TABLES", "cold_table_bytes"),
                  Column.size("HOT INDEXES", "hot_index_bytes"),
                  Column.size("COLD INDEXES", "cold_index_bytes"),
                  Column.text("AUDIT", "audit"),
                  duration("CHANGES", "changes_retention_ms"),
                  Column.text("CONSUMERS", "consumers"),
                  Column.text("INBOXES", "inbox_store"),
                  Column.text("MEMBERSHIPS", "membership_store"),
                  Column.text("SENDER FIELD", "sender_field"),
                  Column.number("FAN-OUT MAX", "fan_out_members_max"),
                  Column.number("BACKLOG MAX", "backlog_entries_max"),
                  Column.text("MEMBER RULE", "member_rule"),
                  Column.text("META RULE", "meta_rule"),
                  Column.text("MESSAGE INDEX", "message_index"),
                  Column.text("META INDEX", "meta_index")))
          .toList();

  static final List<Column> PARTITION_COLUMNS =
      List.of(
          Column.id("PARTITION", "partition_id"),
          Column.text("START", "start_key"),
          Column.text("END", "end_key"),
          Column.text("LEADER", "leader_node_id"),
          Column.number("REPLICAS", "replicas"));

  private StoreJson() {}

  private static Column duration(String title, String field) {
    return new Column(
        title,
        true,
        row ->
            row.path(field).isNumber()
                ? Humans.duration(Duration.ofMillis(row.path(field).asLong()))
                : "");
  }

  static ObjectNode write(StoreInfo store) {
    StoreOptions options = store.options();
    ObjectNode json = Json.object();
    json.put("name", store.name()).put("store_id", store.storeId());
    json.put("identifier", IdentifierText.writeSchema(store.identifierSchema()));
    json.put("sequence_mode", lower(options.sequenceMode()));
    options.ttl().ifPresent(ttl -> json.put("ttl_ms", ttl.toMillis()));
    options.retentionMaxEntries().ifPresent(max -> json.put("retention_max_entries", max));
    options.retentionMaxBytes().ifPresent(max -> json.put("retention_max_bytes", max));
    if (options.auditAll()) {
      json.put("audit", "all");
    }
    json.put("replicas", options.replicas());
    json.put("storage_type", lower(options.storageType()));
    json.put("dedup_window_ms", options.dedupWindow().toMillis());
    options.messageIndex().ifPresent(index -> json.put("message_index", SchemaText.write(index)));
    options.metaIndex().ifPresent(index -> json.put("meta_index", SchemaText.write(index)));
    if (!options.loading().isEmpty()) {
      json.put("loading", options.loading());
    }
    json.put("create_time_ms", store.createTime().toEpochMilli());
    store.dropTime().ifPresent(time -> json.put("drop_time_ms", time.toEpochMilli()));
    return json;
  }

  /** Asks for the options that a {@link StoreInfo} lacks. */
  static ObjectNode addOtherOptions(ObjectNode store, TidelineClient client) {
    StoreDefinition definition = client.stores().definition(store.path("name").asText());
    if (definition.hasTimeIds()) {
      store.put("time_ids", true);
    }
    definition.coldAfter().ifPresent(age -> store.put("cold_after_ms", age.toMillis()));
    definition
        .changeRetention()
        .ifPresent(retention -> store.put("changes_retention_ms", retention.toMillis()));
    definition.rules().memberText().ifPresent(text -> store.put("member_rule", text));
    definition.rules().metaText().ifPresent(text -> store.put("meta_rule", text));
    if (definition.hasOwnedConsumers()) {
      store.put("consumers", "owned");
    }
    definition
        .delivery()
        .ifPresent(
            delivery ->
                store
                    .put("inbox_store", delivery.inboxStore())
                    .put("membership_store", delivery.membershipStore())
                    .put("sender_field", delivery.senderField())
                    .put("fan_out_members_max", delivery.fanOutMembersMax())
                    .put("backlog_entries_max", delivery.backlogEntriesMax()));
    return store;
  }

  static ObjectNode write(PartitionInfo partition) {
    return Json.object()
        .put("partition_id", partition.partitionId())
        .put("store", partition.store())
        .put("start_key", partition.startKey())
        .put("end_key", partition.endKey())
        .put("leader_node_id", partition.leaderNodeId())
        .put("replicas", partition.replicas().size());
  }

  static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
