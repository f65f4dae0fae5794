package io.tideline.server.command.format;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.Entry;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Whatever is stored has declared what moves, exports and erasures do with it. */
final class RecordKindTest {

  /** Only replies have these. */
  private static final Set<String> NEVER_STORED = Set.of("withheld", "additions_withheld");

  @Test
  void everyTableHasOneKindAndNoTwoShareATag() throws IllegalAccessException {
    List<Integer> tables = new ArrayList<>();
    for (Field constant : RecordTables.class.getFields()) {
      if (constant.getType() == int.class && constant.getInt(null) != RecordTables.TAGGED) {
        tables.add(constant.getInt(null));
      }
    }

    assertThat(places().map(RecordKind.Place::table).filter(table -> table >= 0))
        .containsExactlyInAnyOrderElementsOf(tables);
    assertThat(places().map(RecordKind.Place::tag).filter(tag -> tag >= 0)).doesNotHaveDuplicates();
  }

  @Test
  void everyFieldOfAnEntryAConversationAndAMemberHasOneKind() {
    for (Descriptor message :
        List.of(
            Entry.getDescriptor(),
            ConversationState.getDescriptor(),
            MemberState.getDescriptor())) {
      assertThat(
              places()
                  .filter(place -> place.message().equals(message.getName()))
                  .flatMap(place -> place.fieldNames().stream()))
          .as("the fields of %s that RecordKind names", message.getName())
          .containsExactlyInAnyOrderElementsOf(
              message.getFields().stream()
                  .map(FieldDescriptor::getName)
                  .filter(name -> !NEVER_STORED.contains(name))
                  .toList());
    }
  }

  @Test
  void whatAnExportShowsSurvivesAMoveAndGoesWithItsUser() {
    assertThat(RecordKind.values())
        .filteredOn(kind -> kind.export != RecordKind.Export.NO_CHAT)
        .isNotEmpty()
        .allMatch(kind -> kind.move != RecordKind.Move.LEFT_BEHIND)
        .allMatch(kind -> kind.erasure == RecordKind.Erasure.OF_TIMELINE_OR_USER);
  }

  private static Stream<RecordKind.Place> places() {
    return Stream.of(RecordKind.values()).map(kind -> kind.place);
  }
}
