package io.tideline.tools.dump;

import static io.tideline.tools.dump.JsonFields.word;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.IdentifierField;
import io.tideline.client.IdentifierType;
import io.tideline.client.MessengerRules;
import io.tideline.client.SequenceMode;
import io.tideline.client.StorageType;
import io.tideline.client.StoreInfo;
import io.tideline.client.StoreOptions;
import io.tideline.client.search.FieldType;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.TextAnalyzer;
import io.tideline.client.search.TextFolding;
import io.tideline.tools.cli.Json;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The first line of a dump: the format's name and version, and the store. */
final class HeaderLine {
  static final String FORMAT = "tideline-dump";
  static final int VERSION = 1;

  private HeaderLine() {}

  static ObjectNode write(DumpHeader header) {
    StoreInfo store = header.store();
    ObjectNode json = Json.object().put("type", "store");
    json.put("format", FORMAT).put("version", VERSION);
    json.put("dump_time_ms", header.time().toEpochMilli());
    json.put("name", store.name()).put("store_id", Long.toString(store.storeId()));
    json.put("create_time_ms", store.createTime().toEpochMilli());
    ArrayNode schema = json.putArray("identifier_schema");
    for (IdentifierField field : store.identifierSchema()) {
      schema.addObject().put("name", field.name()).put("type", word(field.type()));
    }
    if (!header.prefix().isEmpty()) {
      json.set("prefix", DumpValues.write(header.prefix()));
    }
    ObjectNode options = write(store.options());
    if (!header.source().annotations().equals(StoreAnnotations.NONE)) {
      options.set("annotations", header.source().annotations().toJson());
    }
    if (!header.source().coldAfter().isZero()) {
      options.put("cold_after_ms", header.source().coldAfter().toMillis());
    }
    if (header.source().hasTimeIds()) {
      options.put("time_ids", true);
    }
    if (header.source().hasRules()) {
      options.put("rules", Base64.getEncoder().encodeToString(header.source().rules().toBytes()));
    }
    json.set("options", options);
    return json;
  }

  private static ObjectNode write(StoreOptions options) {
    ObjectNode json = Json.object().put("sequence_mode", word(options.sequenceMode()));
    options.ttl().ifPresent(ttl -> json.put("ttl_ms", ttl.toMillis()));
    options
        .retentionMaxEntries()
        .ifPresent(max -> json.put("retention_max_entries", Long.toString(max)));
    options
        .retentionMaxBytes()
        .ifPresent(max -> json.put("retention_max_bytes", Long.toString(max)));
    json.put("replicas", options.replicas());
    json.put("dedup_window_ms", options.dedupWindow().toMillis());
    json.put("storage_type", word(options.storageType()));
    json.put("audit_all", options.auditAll());
    options.messageIndex().ifPresent(index -> json.set("message_index", write(index)));
    options.metaIndex().ifPresent(index -> json.set("meta_index", write(index)));
    return json;
  }

  private static ObjectNode write(IndexSchema index) {
    ObjectNode json = Json.object().put("generation", Long.toString(index.generation()));
    ArrayNode fields = json.putArray("fields");
    for (IndexField field : index.fields()) {
      fields
          .addObject()
          .put("name", field.name())
          .put("type", word(field.type()))
          .put("analyzer", word(field.analyzer()))
          .put("suffixes", field.suffixes())
          .put("language", field.language())
          .put("folding", word(field.folding()));
    }
    return json;
  }

  /** Of a line whose format and version are these. */
  static DumpHeader read(JsonFields json) {
    List<IdentifierField> schema =
        json.objects("identifier_schema").stream()
            .map(
                f -> new IdentifierField(f.text("name"), f.choice("type", IdentifierType.values())))
            .toList();
    JsonFields options = json.object("options");
    return new DumpHeader(
        new CopiedStore(
            new StoreInfo(
                json.text("name"),
                json.digits("store_id"),
                schema,
                readOptions(options),
                json.time("create_time_ms"),
                Optional.empty()),
            options.has("annotations")
                ? StoreAnnotations.read(options.object("annotations"))
                : StoreAnnotations.NONE,
            Duration.ofMillis(options.has("cold_after_ms") ? options.number("cold_after_ms") : 0),
            options.has("time_ids") && options.flag("time_ids"),
            options.has("rules")
                ? MessengerRules.fromBytes(options.base64("rules").toByteArray())
                : MessengerRules.none()),
        json.has("prefix") ? DumpValues.readArray(json, "prefix") : List.of(),
        json.time("dump_time_ms"));
  }

  private static StoreOptions readOptions(JsonFields json) {
    return new StoreOptions(
        json.choice("sequence_mode", SequenceMode.values()),
        json.has("ttl_ms")
            ? Optional.of(Duration.ofMillis(json.number("ttl_ms")))
            : Optional.empty(),
        readLimit(json, "retention_max_entries"),
        readLimit(json, "retention_max_bytes"),
        json.smallNumber("replicas"),
        Duration.ofMillis(json.number("dedup_window_ms")),
        json.choice("storage_type", StorageType.values()),
        readIndex(json, "message_index"),
        readIndex(json, "meta_index"),
        json.flag("audit_all"));
  }

  private static OptionalLong readLimit(JsonFields json, String name) {
    return json.has(name) ? OptionalLong.of(json.digits(name)) : OptionalLong.empty();
  }

  private static Optional<IndexSchema> readIndex(JsonFields options, String name) {
    if (!options.has(name)) {
      return Optional.empty();
    }
    JsonFields json = options.object(name);
    return Optional.of(
        new IndexSchema(
            json.objects("fields").stream().map(HeaderLine::readIndexField).toList(),
            json.digits("generation")));
  }

  private static IndexField readIndexField(JsonFields json) {
    return new IndexField(
        json.text("name"),
        json.choice("type", FieldType.values()),
        json.choice("analyzer", TextAnalyzer.values()),
        json.flag("suffixes"),
        json.text("language"),
        json.choice("folding", TextFolding.values()));
  }
}
