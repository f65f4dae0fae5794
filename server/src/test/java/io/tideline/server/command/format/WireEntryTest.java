package io.tideline.server.command.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.proto.v1.Value;
import io.tideline.server.messenger.Sight;
import io.tideline.server.projection.Projector;
import io.tideline.server.service.read.FieldSelection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the wire view with protobuf, on an entry that has every field of its descriptor. */
final class WireEntryTest {

  /** Who sees a field of an entry without getting its whole content. */
  private enum Kept {
    ALWAYS,
    /** In every projection, but not if the entry is withheld. */
    IN_PROJECTIONS,
    /** Only for the names that a projection asks for. */
    BY_NAME,
    NEVER
  }

  private static final Map<String, Kept> RULES =
      Map.ofEntries(
          Map.entry("sequence_id", Kept.ALWAYS),
          Map.entry("append_time_ms", Kept.ALWAYS),
          Map.entry("kind", Kept.ALWAYS),
          Map.entry("message", Kept.BY_NAME),
          Map.entry("revision", Kept.ALWAYS),
          Map.entry("recalled", Kept.ALWAYS),
          Map.entry("target_sequence_id", Kept.ALWAYS),
          Map.entry("change_type", Kept.ALWAYS),
          Map.entry("origin", Kept.ALWAYS),
          Map.entry("edit_sequence_id", Kept.IN_PROJECTIONS),
          Map.entry("withheld", Kept.ALWAYS),
          Map.entry("field_times_ms", Kept.BY_NAME),
          Map.entry("ttl_ms", Kept.ALWAYS),
          Map.entry("target_expired", Kept.ALWAYS),
          Map.entry("earlier", Kept.NEVER),
          Map.entry("reactions", Kept.NEVER),
          Map.entry("addition_sequence_ids", Kept.BY_NAME),
          Map.entry("reaction_sequence_id", Kept.NEVER),
          Map.entry("additions_withheld", Kept.ALWAYS));

  private static final Entry FULL = full();

  @Test
  void everyFieldHasARule() {
    assertThat(Entry.getDescriptor().getFields())
        .extracting(FieldDescriptor::getName)
        .as("the fields of Entry; say whether withholding and projections keep a new one")
        .containsExactlyInAnyOrderElementsOf(RULES.keySet());
    assertThat(FULL.getAllFields()).hasSameSizeAs(RULES);
  }

  @Test
  void itReadsWhatProtobufReads() throws IOException {
    WireEntry entry = WireEntry.of(FULL.toByteArray());

    assertThat(entry.sequenceId()).isEqualTo(FULL.getSequenceId());
    assertThat(entry.timeMillis()).isEqualTo(FULL.getAppendTimeMs());
    assertThat(entry.editId()).isEqualTo(FULL.getEditSequenceId());
    assertThat(entry.isRecalled()).isTrue();
    assertThat(entry.isPlain()).isFalse();
    assertThat(entry.origin()).isEqualTo(FULL.getOrigin());
    assertThat(entry.reactions()).isEqualTo(FULL.getReactionsList());
    assertThat(Message.parseFrom(entry.message().rest())).isEqualTo(FULL.getMessage());
    assertThat(entry.parse()).isEqualTo(FULL);
  }

  @Test
  void ofARepeatedFieldTheLastCounts() throws IOException {
    byte[] edit = Entry.newBuilder().setEditSequenceId(900).build().toByteArray();
    WireEntry entry = WireEntry.of(Bytes.concat(FULL.toByteArray(), edit));

    assertThat(entry.editId()).isEqualTo(900);
    assertThat(Entry.parseFrom(entry.withheld()).getEditSequenceId()).isZero();
  }

  @Test
  void bothFormsOfWithholdingFollowTheRules() throws IOException {
    Entry stored = FULL.toBuilder().clearWithheld().build();
    Sight left = new Sight(List.of(new Sight.Range(0, 1)), false, false);

    assertThat(Entry.parseFrom(WireEntry.of(stored.toByteArray()).withheld()))
        .isEqualTo(only(Kept.ALWAYS).build())
        .isEqualTo(left.told(stored));
  }

  @Test
  void aFormerMemberLosesOnlyWhatGrewAfterTheyLeft() throws IOException {
    Entry stored = FULL.toBuilder().clearAdditionsWithheld().setReactionSequenceId(301).build();
    Sight left = new Sight(List.of(new Sight.Range(0, 300)), false, false);

    Entry told = Entry.parseFrom(WireEntry.of(stored.toByteArray()).toldTo(left));

    assertThat(told.getMessage().getFieldsMap()).containsOnlyKeys("text");
    assertThat(told.getReactionsList()).isEmpty();
    assertThat(told.getAdditionsWithheld()).isTrue();
    assertThat(told.getEarlierList()).isEqualTo(stored.getEarlierList());
  }

  @Test
  void bothFormsOfAProjectionFollowTheRules() throws IOException {
    WireEntry entry = WireEntry.of(FULL.toByteArray());
    Entry.Builder expected = only(Kept.ALWAYS, Kept.IN_PROJECTIONS);
    assertThat(Entry.parseFrom(entry.withoutContent()))
        .isEqualTo(expected.build())
        .isEqualTo(Projector.apply(Projection.newBuilder().setIdsOnly(true).build(), FULL));

    Projection text = Projection.newBuilder().addFieldNames("text").build();
    expected
        .putFieldTimesMs("text", 1)
        .putAdditionSequenceIds("text", 3)
        .getMessageBuilder()
        .putFields("text", text("hello"));
    assertThat(Entry.parseFrom(entry.projected(FieldSelection.of(text)::select)))
        .isEqualTo(expected.build())
        .isEqualTo(Projector.apply(text, FULL));
  }

  @Test
  void otherReactionsChangeNothingElse() throws IOException {
    ReactionCount star = ReactionCount.newBuilder().setKind("star").setMine(true).build();

    assertThat(Entry.parseFrom(WireEntry.of(FULL.toByteArray()).withReactions(List.of(star))))
        .isEqualTo(FULL.toBuilder().clearReactions().addReactions(star).build());
  }

  @Test
  void itsPartsAddUpToTheEntry() throws IOException {
    WireEntry entry = WireEntry.of(FULL.toByteArray());
    int fieldsSize = entry.message().remaining();
    byte[] bytes =
        new byte
            [WireEntry.headSize(entry.sequenceId(), entry.timeMillis())
                + entry.restSize()
                + WireEntry.messageSize(fieldsSize)
                + WireEntry.originSize(FULL.getOrigin())];

    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    WireEntry.writeHead(entry.sequenceId(), entry.timeMillis(), out);
    entry.writeBeforeMessage(out);
    WireEntry.writeMessageHeader(fieldsSize, out);
    out.writeRawBytes(entry.message().rest());
    entry.writeAfterMessage(out);
    WireEntry.writeOrigin(FULL.getOrigin(), out);

    assertThat(out.spaceLeft()).isZero();
    assertThat(Entry.parseFrom(bytes)).isEqualTo(FULL);
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "-9223372036854775807, 1", "9223372036854775806, 1700000000000", "64, -1"})
  void aHeadHasProtobufsBytes(long id, long timeMillis) {
    byte[] head = new byte[WireEntry.headSize(id, timeMillis)];

    assertThat(WireEntry.writeHead(id, timeMillis, head, 0)).isEqualTo(head.length);
    assertThat(head)
        .isEqualTo(
            Entry.newBuilder().setSequenceId(id).setAppendTimeMs(timeMillis).build().toByteArray());
  }

  @Test
  void aCutEntryFailsAsItDoesInProtobuf() {
    byte[] cut = Arrays.copyOf(FULL.toByteArray(), FULL.getSerializedSize() - 1);

    assertThatThrownBy(() -> WireEntry.of(cut)).isInstanceOf(InvalidProtocolBufferException.class);
  }

  @Test
  void noOtherClassNamesTheNumberOfAField() throws IOException {
    Pattern number = Pattern.compile("\\bEntry\\.\\w+_FIELD_NUMBER");
    List<String> naming = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (number.matcher(Files.readString(file)).find()) {
          naming.add(file.getFileName().toString());
        }
      }
    }

    assertThat(naming).containsExactly("WireEntry.java");
  }

  private static Entry.Builder only(Kept... kept) {
    Entry.Builder entry = FULL.toBuilder();
    for (FieldDescriptor field : Entry.getDescriptor().getFields()) {
      if (!List.of(kept).contains(RULES.get(field.getName()))) {
        entry.clearField(field);
      }
    }
    return entry;
  }

  private static Entry full() {
    Entry.Builder entry = Entry.newBuilder();
    for (FieldDescriptor field : Entry.getDescriptor().getFields()) {
      Object value =
          switch (field.getJavaType()) {
            case INT -> field.getNumber();
            case LONG -> 100L + field.getNumber();
            case BOOLEAN -> true;
            case ENUM -> field.getEnumType().getValues().getLast();
            case MESSAGE -> entry.newBuilderForField(field).build();
            default -> throw new AssertionError("give " + field + " a sample");
          };
      if (field.isRepeated()) {
        entry.addRepeatedField(field, value);
      } else {
        entry.setField(field, value);
      }
    }
    entry.clearFieldTimesMs().putFieldTimesMs("text", 1).putFieldTimesMs("secret", 2);
    entry
        .clearAdditionSequenceIds()
        .putAdditionSequenceIds("text", 3)
        .putAdditionSequenceIds("secret", 400);
    entry.getMessageBuilder().putFields("text", text("hello")).putFields("secret", text("psst"));
    entry.getOriginBuilder().setSequenceId(7);
    return entry.addReactions(ReactionCount.newBuilder().setKind("like").setCount(2)).build();
  }

  private static Value text(String text) {
    return Value.newBuilder().setStringValue(text).build();
  }
}
