package io.tideline.server.pacing;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.SharedStep;
import io.tideline.proto.internal.v1.StepGuard;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.Command;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
final class ApplyWorkTest {

  private static final int FIRST_ROOM = 9 << 10;
  private static final int LARGE_ROOM = 1 << 20;

  private static final FieldOperation SET =
      FieldOperation.newBuilder().setSet(Value.newBuilder().setStringValue("Hi. Bye.")).build();

  @Test
  void ordinaryGuardsAndOperationsAreNeverCostly() {
    StepGuard.Builder guard =
        StepGuard.newBuilder().setMemberFilter(none(10)).setMetaFilter(none(20));
    assertThat(
            List.of(
                command(step().setGuard(guard).putMeta("title", SET)),
                command(step().setUpdate(MessageChange.newBuilder().setCondition(none(25)))),
                command(step().putAllMeta(paths(3))),
                update(paths(3), FIRST_ROOM),
                update("text", FIRST_ROOM),
                update("text", 200 << 10)))
        .noneMatch(command -> ApplyWork.of(command).isCostly());
  }

  @Test
  void everyWayToMultiplyTheWorkIsCostly() {
    assertThat(
            List.of(
                command(step().setGuard(StepGuard.newBuilder().setMemberFilter(none(1_000)))),
                command(step().setGuard(StepGuard.newBuilder().setMetaFilter(none(50)))),
                command(step().setUpdate(MessageChange.newBuilder().setCondition(none(50)))),
                command(step().putAllMeta(paths(4))),
                command(step().setUpdate(MessageChange.newBuilder().putAllOperations(paths(4)))),
                command(step().setRoomBytes(LARGE_ROOM)),
                command(
                    step()
                        .addAllMembers(
                            Collections.nCopies(1_000, SharedStep.getDefaultInstance()))),
                update(paths(4), FIRST_ROOM),
                update(paths(1), 32 << 10),
                update("text", LARGE_ROOM)))
        .allMatch(command -> ApplyWork.of(command).isCostly());
  }

  private static Filter none(int conditions) {
    List<Filter> filters =
        Collections.nCopies(conditions, Filter.newBuilder().setExists("frozen").build());
    return Filter.newBuilder()
        .setNot(Filter.newBuilder().setOr(FilterList.newBuilder().addAllFilters(filters)))
        .build();
  }

  private static ConversationStep.Builder step() {
    return ConversationStep.newBuilder().setRoomBytes(FIRST_ROOM);
  }

  private static Command command(ConversationStep.Builder step) {
    return new Command.WriteConversation(
        ConversationWrite.newBuilder()
            .setConversation(ByteString.copyFromUtf8("club"))
            .setStep(step)
            .build());
  }

  private static Map<String, FieldOperation> paths(int count) {
    return IntStream.range(0, count).boxed().collect(toMap(i -> "stats.n" + i, _ -> SET));
  }

  private static Command update(String name, int room) {
    return update(Map.of(name, SET), room);
  }

  private static Command update(Map<String, FieldOperation> operations, int room) {
    byte[] update = FieldUpdate.newBuilder().putAllOperations(operations).build().toByteArray();
    return new Command.UpdateFields(new byte[1], OptionalLong.empty(), room, update);
  }
}
