package io.tideline.server.tablestore.table;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.tablestore.KeyColumn;
import io.tideline.proto.internal.tablestore.TableDefinition;
import io.tideline.proto.internal.tablestore.TableMeta;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.identifier.PartitionKeys;
import io.tideline.server.tablestore.wire.OtsException;
import java.util.List;

/** How a store keeps its table's definition: as an annotation. */
public final class Definitions {

  private static final String ANNOTATION = PartitionKeys.TABLE_ANNOTATION;
  private static final String SEQUENCE_COLUMN = "sequence_id";

  private Definitions() {}

  public static boolean isIn(StoreOptions options) {
    return options.getAnnotations().containsValues(ANNOTATION);
  }

  /** The options with that definition, and with their other annotations. */
  public static StoreOptions annotated(StoreOptions options, TableDefinition definition) {
    return options.toBuilder()
        .setAnnotations(
            options.getAnnotations().toBuilder().putValues(ANNOTATION, definition.toByteString()))
        .build();
  }

  /** The identifier of a table's store. */
  public static List<IdentifierField> identifier(TableDefinition definition) {
    List<KeyColumn> key = definition.getMeta().getPrimaryKeyList();
    return key.stream()
        .limit(Math.max(0, key.size() - (isQueue(definition) ? 1 : 0)))
        .map(
            column ->
                IdentifierField.newBuilder()
                    .setName(column.getName())
                    .setType(identifierType(column.getType()))
                    .build())
        .toList();
  }

  /**
   * @param store one of the instance
   * @throws OtsException if its annotation is no definition of it
   */
  static Table read(String instance, Store store) {
    String plainName = StoreNames.tableOf(instance, store.getName()).orElseThrow();
    ByteString bytes = store.getOptions().getAnnotations().getValuesMap().get(ANNOTATION);
    if (bytes == null) {
      return new Table(store, ofNative(plainName, store));
    }
    TableDefinition definition = parse(store, bytes);
    if (StoreNames.isStoreOf(store.getName(), instance, definition.getMeta().getTable())) {
      return new Table(store, definition);
    }
    // It was restored or loaded under another name.
    TableDefinition.Builder renamed = definition.toBuilder();
    renamed.getMetaBuilder().setTable(plainName);
    // Reads name an index without its table, and must not find a copy's.
    renamed
        .getSecondaryIndexesBuilderList()
        .forEach(index -> index.setName(plainName + "_" + index.getName()));
    return new Table(store, renamed.build());
  }

  /** Also if the definition is unusable, which every other use of the table tells. */
  static String name(String instance, Store store) {
    try {
      return read(instance, store).name();
    } catch (OtsException unusable) {
      return StoreNames.tableOf(instance, store.getName()).orElseThrow();
    }
  }

  private static TableDefinition parse(Store store, ByteString bytes) {
    TableDefinition definition;
    try {
      definition = TableDefinition.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw unusable(store, "is damaged, or was written by another program or a later version");
    }
    if (!identifier(definition).equals(store.getIdentifierSchemaList())
        || (isQueue(definition)
            && !fits(definition.getMeta().getPrimaryKeyList().getLast(), store))) {
      throw unusable(store, "has a primary key that does not fit the store");
    }
    return definition;
  }

  private static boolean fits(KeyColumn sequenceColumn, Store store) {
    return sequenceColumn.getType() == KeyColumn.Type.INTEGER
        && sequenceColumn.hasOption() == givesIds(store);
  }

  private static OtsException unusable(Store store, String problem) {
    return OtsException.invalid(
        "The store %s cannot be used as a table: its annotation '%s' %s. Correct or remove the annotation with AlterStore."
            .formatted(store.getName(), ANNOTATION, problem));
  }

  private static TableDefinition ofNative(String name, Store store) {
    TableMeta.Builder meta = TableMeta.newBuilder().setTable(name);
    for (IdentifierField field : store.getIdentifierSchemaList()) {
      meta.addPrimaryKeyBuilder().setName(field.getName()).setType(columnType(field.getType()));
    }
    List<String> taken =
        store.getIdentifierSchemaList().stream().map(IdentifierField::getName).toList();
    String last = SEQUENCE_COLUMN;
    while (taken.contains(last)) {
      last += "_";
    }
    KeyColumn.Builder id =
        meta.addPrimaryKeyBuilder().setName(last).setType(KeyColumn.Type.INTEGER);
    if (givesIds(store)) {
      id.setOption(KeyColumn.Option.AUTO_INCREMENT);
    }
    return TableDefinition.newBuilder().setKind(TableDefinition.Kind.QUEUE).setMeta(meta).build();
  }

  private static boolean isQueue(TableDefinition definition) {
    return definition.getKind() == TableDefinition.Kind.QUEUE;
  }

  private static boolean givesIds(Store store) {
    return store.getOptions().getSequenceMode() != SequenceMode.SEQUENCE_MODE_MANUAL;
  }

  private static IdentifierType identifierType(KeyColumn.Type type) {
    return switch (type) {
      case INTEGER -> IdentifierType.IDENTIFIER_TYPE_INT64;
      case STRING -> IdentifierType.IDENTIFIER_TYPE_STRING;
      case BINARY -> IdentifierType.IDENTIFIER_TYPE_BYTES;
    };
  }

  private static KeyColumn.Type columnType(IdentifierType type) {
    return switch (type) {
      case IDENTIFIER_TYPE_INT64 -> KeyColumn.Type.INTEGER;
      case IDENTIFIER_TYPE_STRING -> KeyColumn.Type.STRING;
      case IDENTIFIER_TYPE_BYTES -> KeyColumn.Type.BINARY;
      case IDENTIFIER_TYPE_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("an identifier field of the type " + type);
    };
  }
}
