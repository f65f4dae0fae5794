package io.tideline.server.command.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class InboxRowsTest {
  private static final InboxRows ROWS = new InboxRows(List.of("team", "channel"));
  private static final List<String> NAMES =
      List.of(
          "a",
          "chan",
          "conversation",
          "sender",
          "team",
          "text",
          "é",
          "Ａ",
          "😀",
          InboxRows.SEQUENCE_ID_FIELD);
  private static final byte[] CONVERSATION =
      IdentifierCodec.encode(
          List.of(
              IdentifierValue.newBuilder().setStringValue("red").build(),
              IdentifierValue.newBuilder().setInt64Value(0).build()));

  @Test
  void aCopyInWireFormHasTheBytesOfAParsedOne() throws IOException {
    SplittableRandom random = new SplittableRandom(Long.getLong("seed", 1));
    int unparsed = 0;
    for (int id = 1; id <= 1_000; id++) {
      Entry entry = entry(random);
      Origin origin =
          Origin.newBuilder()
              .setKind(OriginKind.ORIGIN_KIND_COPY)
              .setConversation(ByteString.copyFrom(CONVERSATION))
              .setSequenceId(id)
              .build();
      byte[] expected = ROWS.ofMessage(entry, origin);
      byte[] stored = ProtoFormat.encode(entry);

      assertThat(ROWS.ofMessage(stored, origin)).as("entry %d", id).isEqualTo(expected);
      assertThat(ROWS.ofMessage(entry.toByteArray(), origin))
          .as("unsorted entry %d", id)
          .isEqualTo(expected);
      unparsed += WireCopy.of(stored, new TreeMap<>(), origin) == null ? 0 : 1;
    }
    assertThat(unparsed).isGreaterThan(300);
  }

  private static Entry entry(SplittableRandom random) {
    Entry.Builder entry =
        Entry.newBuilder()
            .setKind(EntryKind.ENTRY_KIND_MESSAGE)
            .setRecalled(random.nextInt(10) == 0)
            .setRevision(random.nextInt(10) / 9)
            .setEditSequenceId(random.nextInt(10) / 9);
    for (int count = random.nextInt(5); count > 0; count--) {
      String text = "x".repeat(random.nextInt(1 << random.nextInt(16)));
      entry
          .getMessageBuilder()
          .putFields(
              NAMES.get(random.nextInt(NAMES.size())),
              Value.newBuilder().setStringValue(text).build());
    }
    return entry.build();
  }
}
