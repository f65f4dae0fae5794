package io.tideline.server.tablestore.admin;

import com.google.protobuf.UnknownFieldSet;
import io.tideline.proto.internal.tablestore.CreateTableRequest;
import io.tideline.proto.internal.tablestore.DefinedColumn;
import io.tideline.proto.internal.tablestore.KeyColumn;
import io.tideline.proto.internal.tablestore.TableDefinition;
import io.tideline.proto.internal.tablestore.TableMeta;
import io.tideline.proto.internal.tablestore.TableOptions;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.InitialPartitions;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.identifier.PartitionKeys;
import io.tideline.server.tablestore.call.Call;
import io.tideline.server.tablestore.table.Definitions;
import io.tideline.server.tablestore.table.RowKey;
import io.tideline.server.tablestore.table.StoreNames;
import io.tideline.server.tablestore.wire.Cell;
import io.tideline.server.tablestore.wire.OtsException;
import io.tideline.server.tablestore.wire.PlainBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Decides which store a new table becomes. */
final class NewTable {

  private static final int KEY_COLUMNS_MAX = 4;
  private static final int DEFINED_COLUMNS_MAX = 32;
  private static final String LIBRARY_SEQUENCE_COLUMN = "sequence_id";

  /** The SDK repeats a write for a minute at most, and every key that is remembered takes room. */
  private static final Duration DEDUP_WINDOW = Duration.ofMinutes(10);

  private NewTable() {}

  static CreateStoreRequest store(CreateTableRequest request, Call call) {
    String name = StoreNames.of(call.instance(), request.getMeta().getTable());
    refuseUnsupported(request);
    validate(request.getMeta());
    TableOptions asked = request.getOptions();
    if (!asked.hasTimeToLive() || !asked.hasMaxVersions()) {
      throw OtsException.invalid("A new table needs the options time_to_live and max_versions.");
    }
    List<KeyColumn> key = request.getMeta().getPrimaryKeyList();
    boolean isManual = hasManualIds(key, asked);
    TableDefinition definition =
        TableDefinition.newBuilder()
            .setKind(
                isManual || key.getLast().hasOption()
                    ? TableDefinition.Kind.QUEUE
                    : TableDefinition.Kind.ROWS)
            .setMeta(
                request.getMeta().toBuilder()
                    .setUnknownFields(UnknownFieldSet.getDefaultInstance()))
            .setOptions(Options.kept(TableOptions.getDefaultInstance(), asked))
            .build();
    StoreOptions options =
        StoreOptions.newBuilder()
            .setSequenceMode(sequenceMode(key.getLast(), isManual))
            // Applications merge the timelines of several tables by id.
            .setTimeIds(key.getLast().hasOption())
            .setTtlMs(Options.ttlMillis(asked.getTimeToLive(), definition.getKind()))
            .setDedupWindowMs(DEDUP_WINDOW.toMillis())
            .build();
    var identifier = Definitions.identifier(definition);
    return CreateStoreRequest.newBuilder()
        .setName(name)
        .setRequestId(call.idempotencyKey())
        .addAllIdentifierSchema(identifier)
        .setOptions(
            Definitions.annotated(
                options, Options.withReserved(definition, request.getThroughput())))
        .setInitialPartitions(
            partitions(request.getPartitionsList(), key.subList(0, identifier.size())))
        .build();
  }

  /**
   * A table of meta can have the same key. Older Timeline libraries send no deviation, but only a
   * queue has their default name of the last column, or can expire.
   */
  private static boolean hasManualIds(List<KeyColumn> key, TableOptions asked) {
    KeyColumn last = key.getLast();
    return !last.hasOption()
        && key.size() > 1
        && last.getType() == KeyColumn.Type.INTEGER
        && (asked.getVersionDeviationSeconds() == Options.QUEUE_DEVIATION_SECONDS
            || last.getName().equals(LIBRARY_SEQUENCE_COLUMN)
            || !Options.meansNever(asked.getTimeToLive()));
  }

  /**
   * Not DENSE for auto-increment: the SDK throws if an application pages back from the id before 1.
   */
  private static SequenceMode sequenceMode(KeyColumn last, boolean isManual) {
    if (last.hasOption()) {
      return SequenceMode.SEQUENCE_MODE_MONOTONIC;
    }
    return isManual ? SequenceMode.SEQUENCE_MODE_MANUAL : SequenceMode.SEQUENCE_MODE_DENSE;
  }

  private static void refuseUnsupported(CreateTableRequest request) {
    Options.refuseEnabled(request.getStream());
    if (request.getEncryption().getEnable()) {
      throw OtsException.unsupported("server-side encryption");
    }
    if (request.getEnableLocalTransactions()) {
      throw OtsException.unsupported("local transactions");
    }
  }

  static void validate(TableMeta meta) {
    int count = meta.getPrimaryKeyCount();
    if (count < 1 || count > KEY_COLUMNS_MAX) {
      throw OtsException.invalid(
          "The primary key has %d columns; it must have 1 to %d."
              .formatted(count, KEY_COLUMNS_MAX));
    }
    if (meta.getDefinedColumnsCount() > DEFINED_COLUMNS_MAX) {
      throw OtsException.invalid(
          "The table has %d defined columns; the limit is %d."
              .formatted(meta.getDefinedColumnsCount(), DEFINED_COLUMNS_MAX));
    }
    Set<String> names = new HashSet<>();
    for (int i = 0; i < count; i++) {
      KeyColumn column = meta.getPrimaryKey(i);
      if (!names.add(StoreNames.requireName("column", column.getName()))) {
        throw OtsException.invalid("Duplicated primary key name: '" + column.getName() + "'.");
      }
      if (column.hasOption() && (i == 0 || column.getType() != KeyColumn.Type.INTEGER)) {
        throw OtsException.invalid(
            "The AUTO_INCREMENT column %s must be an INTEGER, and not the first of the primary key."
                .formatted(column.getName()));
      }
      if (column.hasOption() && i < count - 1) {
        throw OtsException.unsupported(
            "AUTO_INCREMENT for %s, which is not the last column of the primary key"
                .formatted(column.getName()));
      }
    }
    for (DefinedColumn column : meta.getDefinedColumnsList()) {
      requireNew(names, column.getName());
    }
  }

  private static void requireNew(Set<String> names, String name) {
    if (!names.add(StoreNames.requireName("column", name))) {
      throw OtsException.invalid("The table has two columns named " + name + ".");
    }
  }

  /** A range names a value of the first column, and a split point is a whole identifier. */
  private static InitialPartitions partitions(
      List<CreateTableRequest.Range> ranges, List<KeyColumn> identifier) {
    InitialPartitions.Builder partitions = InitialPartitions.newBuilder();
    KeyColumn first = identifier.getFirst();
    for (int i = 1; i < ranges.size(); i++) {
      Cell begin = Cell.of(first.getName(), PlainBuffer.readVariant(ranges.get(i).getBegin()));
      TimelineId.Builder point =
          partitions.addSplitPointsBuilder().addFields(RowKey.field(first, begin));
      identifier.stream().skip(1).forEach(column -> point.addFields(lowest(column.getType())));
    }
    return partitions.build();
  }

  private static IdentifierValue lowest(KeyColumn.Type type) {
    return PartitionKeys.lowest(
        switch (type) {
          case INTEGER -> IdentifierValue.KindCase.INT64_VALUE;
          case STRING -> IdentifierValue.KindCase.STRING_VALUE;
          case BINARY -> IdentifierValue.KindCase.BYTES_VALUE;
        });
  }
}
