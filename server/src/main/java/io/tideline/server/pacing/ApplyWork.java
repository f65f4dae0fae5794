package io.tideline.server.pacing;

import com.google.common.primitives.Bytes;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.Filter;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.SharedFields;
import io.tideline.server.command.delivery.StepChecks;
import java.util.Collection;
import java.util.List;

/**
 * Estimates, from a command alone, the work that its apply may do on stored values. The work of
 * most commands follows their size. Filters and operations can multiply it: each condition and each
 * path reads a value again, and that value may be as large as the command's room.
 *
 * <p>Only the leader's pacing uses this, so it is no part of a format.
 *
 * @param bytes that may be read
 * @param roomBytes the largest value that it may read
 */
public record ApplyWork(long bytes, long roomBytes) {

  /** A few milliseconds at worst. A guard of 25 comparisons on 8 KiB of meta stays below it. */
  private static final long ORDINARY_BYTES_MAX = 256 << 10;

  /** A path that changes every object of an array takes about as long as so many comparisons. */
  private static final int READS_PER_PATH = 8;

  private static final ApplyWork NONE = new ApplyWork(0, 0);

  public static ApplyWork of(Command command) {
    return switch (command) {
      case Command.UpdateFields update -> of(update);
      case Command.WriteConversation c when c.write().hasStep() -> of(c.write().getStep());
      default -> NONE;
    };
  }

  /** Whether the command may hold up its partition for long. */
  public boolean isCostly() {
    return bytes > ORDINARY_BYTES_MAX;
  }

  private static ApplyWork of(Command.UpdateFields command) {
    int room = command.roomBytes();
    if (!Bytes.contains(command.update(), (byte) '.')) {
      return new ApplyWork(room, room);
    }
    try {
      FieldUpdate update = FieldUpdate.parseFrom(command.update());
      long paths = paths(update.getOperationsMap().keySet());
      return new ApplyWork((1 + READS_PER_PATH * paths) * room, room);
    } catch (InvalidProtocolBufferException _) {
      return new ApplyWork(room, room); // Applying it tells.
    }
  }

  public static ApplyWork of(ConversationStep step) {
    long room = step.getRoomBytes();
    long filtered =
        comparisons(step.getGuard().getMemberFilter()) * SharedFields.BYTES_MAX
            + comparisons(step.getUpdate().getOrMember()) * SharedFields.BYTES_MAX
            + comparisons(step.getGuard().getTargetFilter())
                * (step.getRemoveCount() + step.getBanCount() + step.getMembersCount())
                * SharedFields.BYTES_MAX
            + comparisons(step.getGuard().getMetaFilter()) * room
            + comparisons(step.getUpdate().getCondition()) * room;
    long paths =
        paths(step.getMetaMap().keySet()) + paths(step.getUpdate().getOperationsMap().keySet());
    return new ApplyWork(
        Math.min(filtered, StepChecks.FILTER_BYTES_MAX)
            + step.getGuard().getSerializedSize()
            + (long) step.getMembersCount() * SharedFields.BYTES_MAX
            + (1 + READS_PER_PATH * paths) * room,
        room);
  }

  private static long paths(Collection<String> names) {
    return names.stream().filter(name -> name.indexOf('.') >= 0).count();
  }

  private static long comparisons(Filter filter) {
    return switch (filter.getConditionCase()) {
      case COMPARISON, EXISTS -> 1;
      case AND -> comparisons(filter.getAnd().getFiltersList());
      case OR -> comparisons(filter.getOr().getFiltersList());
      case NOT -> comparisons(filter.getNot());
      case CONDITION_NOT_SET -> 0;
    };
  }

  private static long comparisons(List<Filter> filters) {
    return filters.stream().mapToLong(ApplyWork::comparisons).sum();
  }
}
