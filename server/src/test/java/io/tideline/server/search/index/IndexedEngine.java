package io.tideline.server.search.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.Direction;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.PartialGroup;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.SearchPlan;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.IndexState;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MetricFunction;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.search.query.CompiledSearch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;

/** An engine on a real disk with its indexes, and a log that is applied again after a crash. */
final class IndexedEngine implements AutoCloseable {

  /** Rows have one of these. */
  static final IndexField WORD = keyword("word");

  static final IndexField OTHER = keyword("other");

  private final long partitionId;
  private final EngineResources resources;
  private final NodeIndexes node;
  private final NavigableMap<Long, Consumer<WriteBatch>> log = new TreeMap<>();
  private PartitionOptions options;

  final Path directory;
  Engine engine;
  PartitionIndexes indexes;

  IndexedEngine(
      long partitionId,
      Path directory,
      EngineResources resources,
      NodeIndexes node,
      IndexSchema schema)
      throws IOException {
    this(partitionId, directory, resources, node, options(schema));
  }

  IndexedEngine(
      long partitionId,
      Path directory,
      EngineResources resources,
      NodeIndexes node,
      StoreOptions store)
      throws IOException {
    this.partitionId = partitionId;
    this.directory = directory;
    this.resources = resources;
    this.node = node;
    this.options = new PartitionOptions(store, 0);
    open();
  }

  private static IndexField keyword(String name) {
    return IndexField.newBuilder()
        .setName(name)
        .setType(IndexFieldType.INDEX_FIELD_TYPE_KEYWORD)
        .build();
  }

  static IndexSchema schema(long generation, IndexField... fields) {
    return IndexSchema.newBuilder().addAllFields(List.of(fields)).setGeneration(generation).build();
  }

  static StoreOptions options(IndexSchema schema) {
    return StoreOptions.newBuilder()
        .setSequenceMode(SequenceMode.SEQUENCE_MODE_MANUAL)
        .setDedupWindowMs(1)
        .setMessageIndex(schema)
        .setMetaIndex(schema)
        .build();
  }

  static byte[] timeline(int number) {
    return IdentifierCodec.encode(
        List.of(IdentifierValue.newBuilder().setInt64Value(number).build()));
  }

  private static Message fields(String word) {
    Value value = Value.newBuilder().setStringValue(word).build();
    return Message.newBuilder()
        .putFields(WORD.getName(), value)
        .putFields(OTHER.getName(), value)
        .build();
  }

  static byte[] row(String word) {
    return Entry.newBuilder().setMessage(fields(word)).build().toByteArray();
  }

  static byte[] meta(String word) {
    return new MetaRecord(1, 1, 1, fields(word).toByteArray()).encode();
  }

  /** Opens it with what is on the disk, and applies the rest of the log. */
  void open() throws IOException {
    engine = Engine.open(directory, EngineOptions.DEFAULTS, resources);
    indexes = new PartitionIndexes(partitionId, options, node);
    indexes.attach(engine);
    for (var entry : log.tailMap(position(), false).entrySet()) {
      apply(entry.getKey(), entry.getValue());
    }
  }

  /** Loses what is not flushed and not committed. */
  @Override
  public void close() throws IOException {
    indexes.abandon();
    engine.close();
  }

  long position() {
    return engine.appliedState().position().index();
  }

  /** Makes a log entry. */
  void write(Consumer<WriteBatch> changes) throws IOException {
    log.put(position() + 1, changes);
    apply(position() + 1, changes);
  }

  private void apply(long index, Consumer<WriteBatch> changes) throws IOException {
    WriteBatch batch = new WriteBatch().clear(new LogPosition(index, 1));
    changes.accept(batch);
    engine.apply(batch);
  }

  /** Appends so many rows to a timeline, in one log entry. */
  void append(int timeline, int count, long timeMillis, String word) throws IOException {
    long last = lastId(timeline);
    write(
        batch ->
            LongStream.rangeClosed(1, count)
                .forEach(
                    i -> batch.append(timeline(timeline), last + i, timeMillis, 1, row(word))));
  }

  long lastId(int timeline) throws IOException {
    try (ReadView view = engine.view()) {
      return view.head(timeline(timeline)).map(TimelineHead::lastSequenceId).orElse(0L);
    }
  }

  /** Of both indexes; one without fields drops them. */
  void alter(IndexSchema schema) {
    alter(store -> store.setMessageIndex(schema).setMetaIndex(schema));
  }

  void alter(Consumer<StoreOptions.Builder> change) {
    StoreOptions.Builder store = options.store().toBuilder();
    change.accept(store);
    options = new PartitionOptions(store.build(), options.revision() + 1);
    indexes.want(options);
  }

  IndexSchema schema() {
    return options.store().getMessageIndex();
  }

  IndexStatus status() {
    return indexes.status(IndexKind.INDEX_KIND_MESSAGES).orElseThrow();
  }

  void awaitReady() {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                PartitionIndexes.KINDS.stream()
                    .allMatch(
                        kind ->
                            indexes.status(kind).orElseThrow().state()
                                == IndexState.INDEX_STATE_READY));
  }

  IndexView view(IndexKind kind, IndexField field, List<byte[]> timelines) throws Exception {
    return indexes.view(kind, Set.of(field), engine.view(), timelines).get(1, TimeUnit.MINUTES);
  }

  /** Checks that both indexes show exactly the rows of their moment; returns the messages. */
  long verify() throws Exception {
    awaitReady();
    verify(IndexKind.INDEX_KIND_META, List.of());
    return verify(IndexKind.INDEX_KIND_MESSAGES, List.of());
  }

  /**
   * Compares the documents of each timeline and word with the rows, by their number and the sum of
   * their ids.
   *
   * @param timelines none for all
   * @return how many there are
   */
  long verify(IndexKind kind, List<byte[]> timelines) throws Exception {
    long before = position();
    try (IndexView view = view(kind, WORD, timelines)) {
      assertThat(view.rows().state().position().index()).isGreaterThanOrEqualTo(before);
      return verify(view, kind, timelines);
    }
  }

  /** The same of a view that the caller has got. */
  static long verify(IndexView view, IndexKind kind, List<byte[]> timelines) throws Exception {
    SearchPlan.Builder plan = SearchPlan.newBuilder().setKind(kind).setSchema(schema(0, WORD));
    plan.getGroupsBuilder().addGroupByBuilder().setField(Fields.TIMELINE);
    plan.getGroupsBuilder().addGroupByBuilder().setField(WORD.getName());
    plan.getGroupsBuilder()
        .addMetricsBuilder()
        .setFunction(MetricFunction.METRIC_FUNCTION_SUM)
        .setField(Fields.ID);
    if (kind == IndexKind.INDEX_KIND_META) {
      plan.getGroupsBuilder().clearMetrics();
    }
    PartitionResult result =
        new CompiledSearch(plan.build())
            .run(view, CompiledSearch.NO_EXPIRY, timelines, List.of(), () -> false, true);
    Map<String, List<Long>> found = new TreeMap<>();
    for (PartialGroup group : result.getGroupsList()) {
      found.put(
          name(group.getKeys(0).getText().toByteArray(), group.getKeys(1).getText().toStringUtf8()),
          List.of(
              group.getCount(),
              group.getMetricsCount() == 0 ? 0 : group.getMetrics(0).getNumber()));
    }
    assertThat(found)
        .as("%s at %d", kind, result.getPosition())
        .isEqualTo(rows(view.rows(), kind, timelines));
    return result.getTotal();
  }

  private static Map<String, List<Long>> rows(ReadView view, IndexKind kind, List<byte[]> only)
      throws IOException {
    Map<String, List<Long>> rows = new TreeMap<>();
    Predicate<byte[]> counts =
        key -> only.isEmpty() || only.stream().anyMatch(one -> Arrays.equals(one, key));
    if (kind == IndexKind.INDEX_KIND_META) {
      try (RecordCursor metas = view.records(RecordTables.META, null, null)) {
        while (metas.next()) {
          if (counts.test(metas.key())) {
            count(
                rows, metas.key(), Message.parseFrom(MetaRecord.decode(metas.value()).value()), 0);
          }
        }
      }
      return rows;
    }
    try (TimelineCursor timelines = view.timelines(null, null)) {
      while (timelines.next()) {
        try (RowCursor row =
            view.scan(timelines.key(), Long.MIN_VALUE, Long.MAX_VALUE, Direction.FORWARD)) {
          while (counts.test(timelines.key()) && row.next()) {
            Entry entry = Entry.parseFrom(row.value());
            if (row.kind() == 1 && !entry.getRecalled()) {
              count(rows, timelines.key(), entry.getMessage(), row.sequenceId());
            }
          }
        }
      }
    }
    return rows;
  }

  private static void count(
      Map<String, List<Long>> rows, byte[] timeline, Message fields, long id) {
    rows.merge(
        name(timeline, fields.getFieldsOrThrow(WORD.getName()).getStringValue()),
        List.of(1L, id),
        (one, other) -> List.of(one.getFirst() + 1, one.getLast() + id));
  }

  private static String name(byte[] timeline, String word) {
    return IdentifierCodec.describe(timeline) + " " + word;
  }
}
