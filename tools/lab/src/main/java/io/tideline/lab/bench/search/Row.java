package io.tideline.lab.bench.search;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Value;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.ArrayList;
import java.util.List;

/**
 * A message as the engine gets it, made before anything is measured.
 *
 * @param timeline its encoded identifier
 * @param value the encoded entry
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record Row(byte[] timeline, long sequenceId, long timeMillis, byte[] value, Chat.Line line) {

  /** Rows of a log entry, which have one time: as on a busy node. */
  static final int BATCH = 100;

  /** Any time will do. */
  private static final long START_MILLIS = 1_767_603_600_000L;

  /** The first so many messages. */
  static List<Row> of(Chat chat, int count) {
    long[] lastIds = new long[Chat.CONVERSATIONS];
    List<Row> rows = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      Chat.Line line = chat.line(i);
      IdentifierValue name =
          IdentifierValue.newBuilder().setStringValue(Chat.name(line.conversation())).build();
      rows.add(
          new Row(
              IdentifierCodec.encode(List.of(name)),
              ++lastIds[line.conversation()],
              START_MILLIS + i / BATCH,
              entry(line),
              line));
    }
    return rows;
  }

  private static byte[] entry(Chat.Line line) {
    return Entry.newBuilder()
        .setKind(EntryKind.ENTRY_KIND_MESSAGE)
        .setMessage(
            io.tideline.proto.v1.Message.newBuilder()
                .putFields(Chat.SENDER, Value.newBuilder().setStringValue(line.sender()).build())
                .putFields(Chat.TEXT, Value.newBuilder().setStringValue(line.text()).build()))
        .build()
        .toByteArray();
  }
}
