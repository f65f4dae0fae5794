package io.tideline.server.service.conversation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.lsm.EditMark;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.lsm.testing.Seeds;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Comparison;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.Samples;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.read.StoredEntry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Counts from columns and encoded values, beside those of a filter that has to parse every row. */
final class SenderColumnTest {
  private static final byte[] ROOM = {2, 'r', 0};
  private static final Filter NOT_HERS = Chat.not(Chat.equal("sender", Chat.READER));
  private static final List<Value> SENDERS =
      List.of(
          Chat.text("ana"),
          Chat.text("bob"),
          Chat.text("bpC"), // It has the fingerprint of "bob".
          Chat.text(""),
          Chat.number(0),
          Chat.number(7),
          Value.newBuilder().setDoubleValue(7).build(),
          Value.newBuilder().setBytesValue(ByteString.copyFromUtf8("ana")).build(),
          Value.newBuilder().setJsonValue("\"ana\"").build());

  private final long seed = Seeds.seedOr(65);
  private final SplittableRandom random = new SplittableRandom(seed);
  private final EngineResources resources =
      EngineResources.create(
          new CrashFileSystem(CrashFileSystem.Order.ORDERED), 32L << 20, 4L << 20, 1);
  private final SenderColumns columns = new SenderColumns();
  private Engine engine = Engine.open(Path.of("/first"), EngineOptions.DEFAULTS, resources);
  private long logIndex;

  /** The time of each row is its id. */
  private long lastId;

  private int rowsRead;

  SenderColumnTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    engine.close();
    resources.close();
  }

  @Test
  void countsEqualThoseOfParsedRowsInNewAndOldViews() throws Exception {
    send(1, Chat.said("bob", "hello"));
    for (int round = 0; round < 80; round++) {
      try (ReadView old = engine.view()) {
        for (int step = 0; step < 4; step++) {
          act();
          try (ReadView view = engine.view()) {
            compare(view);
            compare(old);
            compare(view);
          }
        }
      }
    }
  }

  @Test
  void onlyNewRowsAreReadAgainByAnyReader() throws Exception {
    send(500, Chat.said("bob", "hello"));
    assertCounted(NOT_HERS, 500, 500);
    assertCounted(NOT_HERS, 500, 0);
    send(3, Chat.said("ana", "hello"));
    assertCounted(Chat.not(Chat.equal("sender", "bob")), 3, 3);
    engine.apply(batch().trim(ROOM, 100));
    assertCounted(NOT_HERS, 400, 0);
    engine.apply(batch().delete(ROOM, 200));
    assertCounted(NOT_HERS, 399, 304);
    assertCounted(NOT_HERS, 399, 0);
  }

  @Test
  void aLargeLastMessageIsReadEachTime() throws Exception {
    send(3, Chat.said("bob", "x".repeat(SenderColumn.NEWEST_BYTES_MAX)));
    assertCounted(NOT_HERS, 3, 3);
    assertCounted(NOT_HERS, 3, 1);
  }

  @Test
  void aFullCacheKeepsWhatIsUsed() {
    SenderColumns small = new SenderColumns(10_000);
    EditMark mark = new EditMark(this, 1);
    SenderColumn column = SenderColumn.empty(mark);
    for (int store = 0; store < 1_000; store++) {
      small.put(new SenderColumns.Slot(store, ROOM, ""), column);
      assertThat(small.get(new SenderColumns.Slot(0, ROOM, ""))).isSameAs(column);
    }
    assertThat(
            IntStream.range(0, 1_000)
                .mapToObj(store -> small.get(new SenderColumns.Slot(store, ROOM, "")))
                .filter(column::equals))
        .hasSizeBetween(30, 50);
  }

  @Test
  void anEditKeepsWhatIsBelowItUnlessItIsForgotten() throws Exception {
    byte[] hers = StoredEntry.ofMessage(Chat.said("ana", "hello"));
    send(500, Chat.said("bob", "hello"));
    assertCounted(NOT_HERS, 500, 500);
    put(498, hers);
    put(500, hers);
    assertCounted(NOT_HERS, 498, 3);
    put(7, hers);
    for (int i = 0; i < 1_100; i++) {
      put(500, hers);
    }
    assertCounted(NOT_HERS, 497, 500);
  }

  @Test
  void rowsBelowAFullColumnAreRead() throws Exception {
    send(10, Chat.said("bob", "hello"));
    send(SenderColumn.IDS_MAX, Chat.said("ana", "hello"));
    assertCounted(NOT_HERS, 10, SenderColumn.IDS_MAX + 10);
    assertCounted(NOT_HERS, 10, 10);
  }

  @Test
  void moreSendersThanCodesAreCounted() throws Exception {
    for (int round = 0; round < 5; round++) {
      for (int i = 0; i < 500; i++) {
        send(1, Chat.said("user" + lastId, "hello"));
      }
      try (ReadView view = engine.view()) {
        for (int i = 0; i < 2; i++) {
          assertThat(
                  summary(view, Chat.equal("sender", "user" + (lastId - 2)), 1_000, Sight.WHOLE)
                      .getUnreadCount())
              .isOne();
        }
      }
    }
  }

  @Test
  void theSameIdsInAnotherEngineOrAfterAnErasureAreReadAgain() throws Exception {
    send(9, Chat.said("bob", "hello"));
    assertCounted(NOT_HERS, 9, 9);
    engine.close();
    engine = Engine.open(Path.of("/second"), EngineOptions.DEFAULTS, resources);
    lastId = 0;
    send(9, Chat.said("ana", "hello"));
    assertCounted(NOT_HERS, 0, 9);
    engine.apply(batch().erase(ROOM));
    lastId = 0;
    send(9, Chat.said("bob", "hello"));
    assertCounted(NOT_HERS, 9, 9);
  }

  private void act() throws IOException {
    long id = recentId();
    switch (random.nextInt(30)) {
      case 0 -> engine.apply(batch().delete(ROOM, id));
      case 1 -> put(id, StoredEntry.ofMessage(anyMessage()));
      case 2 -> put(id, Entry.newBuilder().setRecalled(true).build().toByteArray());
      case 3 -> engine.apply(batch().trim(ROOM, id));
      case 4 -> engine.apply(batch().expireBefore(id));
      case 5 -> lastId += random.nextInt(5) == 0 ? SenderColumn.IDS_MAX - 20 : 3;
      case 6 -> send(1, Chat.said("long".repeat(random.nextInt(40)), "hello"));
      case 7, 8 ->
          engine.apply(
              batch()
                  .append(
                      ROOM,
                      ++lastId,
                      lastId,
                      StoredEntry.KIND_CHANGE,
                      StoredEntry.ofChange(id, ChangeType.CHANGE_TYPE_UPDATED)));
      case 9, 10, 11 ->
          engine.apply(
              batch()
                  .putRecord(
                      RecordTables.CURSOR,
                      CursorRecord.key(ROOM, Chat.READER.getBytes(StandardCharsets.UTF_8)),
                      new CursorRecord(0, id, 0).encode(),
                      WriteBatch.NEVER));
      default -> send(random.nextInt(1, 9), anyMessage());
    }
  }

  private long recentId() {
    return Math.max(1, lastId - random.nextInt(100));
  }

  private Value anySender() {
    return SENDERS.get(random.nextInt(SENDERS.size()));
  }

  private Message anyMessage() {
    return Message.newBuilder()
        .putFields(random.nextInt(9) == 0 ? "text" : "sender", anySender())
        .build();
  }

  private WriteBatch batch() {
    return new WriteBatch().clear(new LogPosition(++logIndex, 1));
  }

  private void put(long id, byte[] value) throws IOException {
    engine.apply(batch().put(ROOM, id, id, StoredEntry.KIND_MESSAGE, value));
  }

  private void send(int count, Message message) throws IOException {
    WriteBatch batch = batch();
    byte[] value = StoredEntry.ofMessage(message);
    for (int i = 0; i < count; i++) {
      batch.append(ROOM, ++lastId, lastId, StoredEntry.KIND_MESSAGE, value);
    }
    engine.apply(batch);
  }

  private void compare(ReadView view) throws Exception {
    Comparison.Builder comparison =
        Comparison.newBuilder()
            .setFieldName("sender")
            .setValue(anySender())
            .setOperator(
                random.nextBoolean()
                    ? ComparisonOperator.COMPARISON_OPERATOR_EQUAL
                    : ComparisonOperator.COMPARISON_OPERATOR_NOT_EQUAL);
    Filter plain = Filter.newBuilder().setComparison(comparison).build();
    Filter filter = random.nextBoolean() ? plain : Chat.not(plain);
    Filter parsing = Filter.newBuilder().setAnd(FilterList.newBuilder().addFilters(filter)).build();
    int limit = random.nextInt(1, 80);
    long left = recentId();
    Sight sight =
        random.nextBoolean()
            ? Sight.WHOLE
            : new Sight(
                List.of(new Sight.Range(0, left), new Sight.Range(left + 5, Sight.OPEN)),
                true,
                false);

    assertThat(summary(view, filter, limit, sight))
        .as("%s, log index %d", Seeds.describe(seed), logIndex)
        .isEqualTo(summary(view, parsing, limit, sight));
  }

  private void assertCounted(Filter filter, int unread, int rows) throws Exception {
    rowsRead = 0;
    try (ReadView view = engine.view()) {
      assertThat(
              summary(counting(ReadView.class, view), filter, 1_000, Sight.WHOLE).getUnreadCount())
          .isEqualTo(unread);
    }
    assertThat(rowsRead).as("rows read").isEqualTo(rows);
  }

  /** A view or a cursor whose steps add to {@link #rowsRead}. */
  private <T> T counting(Class<T> type, T real) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              Object result = method.invoke(real, arguments);
              rowsRead += method.getName().equals("next") && result.equals(true) ? 1 : 0;
              return result instanceof RowCursor rows ? counting(RowCursor.class, rows) : result;
            }));
  }

  private Conversation summary(ReadView view, Filter filter, int limit, Sight sight)
      throws Exception {
    ListConversationsRequest request =
        ListConversationsRequest.newBuilder()
            .setReader(Chat.READER)
            .setUnreadFilter(filter)
            .setUnreadLimit(limit)
            .build();
    Query query = Query.of(request, Samples.store(SequenceMode.SEQUENCE_MODE_DENSE));
    CallContext context = new CallContext(null, 1_000, new CallMemory(64 << 20, () -> 0));
    try (Pace pace = new Pace(context)) {
      return Conversation.parseFrom(
          new PartitionSummaries(query, view, columns, context)
              .summarize(new Candidate(ROOM, null, sight, null), 1 << 20, pace)
              .getContent());
    }
  }
}
