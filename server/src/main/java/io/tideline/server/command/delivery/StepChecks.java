package io.tideline.server.command.delivery;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.internal.v1.StepOutcome.Fault;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Message;
import io.tideline.server.fields.FieldOperations;
import io.tideline.server.fields.FilterEvaluator;
import java.util.Map;

/**
 * Checks the filters and operations of one {@link ConversationStep}, within the work and the room
 * that it may take of the apply thread. It writes nothing.
 */
public final class StepChecks {

  /** Some milliseconds. Part of the format. */
  public static final long FILTER_BYTES_MAX = 4 << 20;

  /** The step must write nothing. */
  public static final class Refused extends Exception {
    private static final long serialVersionUID = 1;

    private final transient StepOutcome outcome;

    public Refused(Fault fault) {
      this(fault, 0);
    }

    public Refused(Fault fault, long number) {
      this(StepOutcome.newBuilder().setFault(fault).setNumber(number));
    }

    public Refused(StepOutcome.Builder outcome) {
      super(outcome.getFault().name(), null, false, false);
      this.outcome = outcome.build();
    }

    public StepOutcome outcome() {
      return outcome;
    }
  }

  private final ConversationStep step;
  private long filteredBytes;

  public StepChecks(ConversationStep step) {
    this.step = step;
  }

  /**
   * An upper bound of what a step writes beside its own bytes and the records of those who join or
   * leave.
   */
  public static long writtenBytes(ConversationStep step) {
    return 2L * step.getRoomBytes() + 2L * step.getMembersCount() * SharedFields.BYTES_MAX;
  }

  public void require(Filter filter, Message fields, Fault otherwise) throws Refused {
    if (!matches(filter, fields)) {
      throw new Refused(otherwise);
    }
  }

  public boolean matches(Filter filter, Message fields) throws Refused {
    return FilterEvaluator.<Refused>matches(filter, fields, this::count);
  }

  private void count(long bytes) throws Refused {
    filteredBytes += bytes;
    if (filteredBytes > FILTER_BYTES_MAX) {
      throw new Refused(Fault.FILTERS_TOO_LONG);
    }
  }

  public void requireRoom(int bytes) throws Refused {
    if (bytes > step.getRoomBytes()) {
      throw new Refused(Fault.NEEDS_ROOM, bytes);
    }
  }

  /** Parses stored meta or a row. Damage must not stop every replica. */
  public <M> M parse(Parser<M> parser, byte[] stored) throws Refused {
    requireRoom(stored.length);
    try {
      return parser.parseFrom(stored);
    } catch (InvalidProtocolBufferException _) {
      throw new Refused(Fault.DAMAGED);
    }
  }

  /** Operations on meta or on a message. */
  public FieldUpdate update(Map<String, FieldOperation> operations) {
    return FieldUpdate.newBuilder()
        .putAllOperations(operations)
        .setBytesMax(step.getBytesMax())
        .setFollowsPaths(true)
        .build();
  }

  /** The results of an update's increments. */
  public static Message sums(Message fields, FieldUpdate update) {
    return Message.newBuilder()
        .putAllFields(FieldOperations.named(fields, update, FieldOperation::hasIncrement))
        .build();
  }

  /**
   * @param number as {@link StepOutcome#getNumber}
   */
  public static Refused refusal(FieldOperations.Refused why, Fault fault, int number) {
    return new Refused(
        StepOutcome.newBuilder().setFault(fault).setNumber(number).setRefusal(why.refusal()));
  }
}
