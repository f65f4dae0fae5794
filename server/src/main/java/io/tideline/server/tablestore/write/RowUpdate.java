package io.tideline.server.tablestore.write;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.tablestore.BatchWriteRowRequest.Write.Type;
import io.tideline.proto.internal.tablestore.Condition;
import io.tideline.proto.v1.ComparisonOperator;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.FilterList;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.UpdateMode;
import io.tideline.proto.v1.UpdateMode.Effect;
import io.tideline.proto.v1.UpdateMode.Existence;
import io.tideline.proto.v1.Value;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.local.LocalCalls;
import io.tideline.server.tablestore.call.Failures;
import io.tideline.server.tablestore.filter.RowFilter;
import io.tideline.server.tablestore.table.Columns;
import io.tideline.server.tablestore.table.Table;
import io.tideline.server.tablestore.wire.Cell;
import io.tideline.server.tablestore.wire.OtsCode;
import io.tideline.server.tablestore.wire.OtsException;
import io.tideline.server.tablestore.wire.Row;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Puts, updates or deletes the row of a whole key.
 *
 * <p>The partition checks whether the row exists. A column condition is evaluated here, as filters
 * of reads are. The write then requires that the condition's columns still have the values that
 * were read, and starts over if they have not.
 */
final class RowUpdate {

  /** Only the repetition of a request that has written gets past it. */
  private static final Filter NEVER =
      Filter.newBuilder().setOr(FilterList.getDefaultInstance()).build();

  private static final FieldOperation REMOVE = FieldOperation.newBuilder().setRemove(true).build();
  private static final FieldOperation SET_MARK =
      FieldOperation.newBuilder().setSet(Columns.EMPTY_MARK_VALUE).build();

  private final RowWrite write;
  private final RowChange change;
  private final Attempts attempts;
  private final StoredRow stored;

  RowUpdate(RowWrite write, Attempts attempts) {
    this.write = write;
    this.change = write.change();
    this.attempts = attempts;
    this.stored = new StoredRow(write, attempts);
  }

  /** Returns the row of the reply. */
  ByteString write() {
    boolean isAuto = write.table().kind() == Table.Kind.AUTO_QUEUE;
    boolean mayBeAbsent = change.allowsAbsent() && (!isAuto || change.type() == Type.DELETE);
    long id = write.key().sequenceId();
    boolean mayBePresent = change.existence() != Condition.Existence.EXPECT_NOT_EXIST;
    Optional<ByteString> written;
    if (isAuto && (id < 1 || id == Long.MAX_VALUE)) {
      // The store never gives these ids, and refuses calls about them.
      written = mayBeAbsent ? Optional.of(withoutValues()) : Optional.empty();
    } else if (!mayBePresent) {
      written = mayBeAbsent ? send(Existence.EXISTENCE_FORBIDDEN, null) : Optional.empty();
    } else if (change.condition() == null) {
      written =
          send(mayBeAbsent ? Existence.EXISTENCE_OPTIONAL : Existence.EXISTENCE_REQUIRED, null);
    } else {
      written = sendIf(change.condition(), mayBeAbsent);
    }
    return written.orElseThrow(Failures::conditionFailed);
  }

  /** The row of the reply, if an earlier copy of the request has written. It writes nothing. */
  Optional<ByteString> firstAnswer() {
    try {
      return send(Existence.EXISTENCE_REQUIRED, NEVER);
    } catch (FailureException e) {
      OtsCode code = Failures.of(e.failure()).code();
      if (code != OtsCode.PARAMETER_INVALID && code != OtsCode.NO_PERMISSION) {
        throw e;
      }
      return Optional.empty(); // That copy was refused too.
    }
  }

  private Optional<ByteString> sendIf(RowFilter condition, boolean mayBeAbsent) {
    do {
      try (LocalCalls.Scope round = attempts.node().scope()) {
        Message present =
            new StoredRow(write, attempts.in(round)).read(condition.columns()).orElse(null);
        if (present == null ? !mayBeAbsent : !holds(condition, present)) {
          return send(Existence.EXISTENCE_REQUIRED, NEVER);
        }
        Optional<ByteString> written =
            present == null
                ? send(Existence.EXISTENCE_FORBIDDEN, null)
                : send(Existence.EXISTENCE_REQUIRED, unchanged(condition.columns(), present));
        if (written.isPresent()) {
          return written;
        }
      }
    } while (attempts.pause());
    throw new OtsException(
        OtsCode.ROW_OPERATION_CONFLICT,
        "Other writes kept changing the columns of the condition. Nothing was written.");
  }

  private boolean holds(RowFilter condition, Message fields) {
    Row row = Row.of(change.row().key(), Columns.toCells(fields, Cell.NO_TIME));
    try (LocalCalls.Scope matching = attempts.node().scope()) {
      return condition.matches(row, matching::work);
    }
  }

  private static Filter unchanged(Set<String> names, Message fields) {
    FilterList.Builder all = FilterList.newBuilder();
    for (String name : names) {
      Value value = fields.getFieldsMap().get(name);
      if (value == null) {
        all.addFiltersBuilder().getNotBuilder().setExists(name);
      } else {
        all.addFiltersBuilder()
            .getComparisonBuilder()
            .setFieldName(name)
            .setOperator(ComparisonOperator.COMPARISON_OPERATOR_EQUAL)
            .setValue(value);
      }
    }
    return Filter.newBuilder().setAnd(all).build();
  }

  /** As {@link StoredRow#update}. */
  private Optional<ByteString> send(Existence existence, @Nullable Filter condition) {
    Map<String, FieldOperation> operations = change.operations();
    return switch (change.type()) {
      case PUT -> stored.update(mode(Effect.EFFECT_REPLACE, existence), operations, condition);
      case DELETE -> stored.update(mode(Effect.EFFECT_DELETE, existence), operations, condition);
      case UPDATE -> {
        if (change.fields().containsFields(Columns.EMPTY_MARK)) {
          yield remove(operations, existence, condition);
        }
        if (operations.size() < Limits.FIELDS_MAX) {
          operations.put(Columns.EMPTY_MARK, REMOVE);
        }
        yield stored.update(mode(Effect.EFFECT_MERGE, existence), operations, condition);
      }
    };
  }

  /** Removes columns. If they are the row's last, a second call leaves the mark in their place. */
  private Optional<ByteString> remove(
      Map<String, FieldOperation> removals, Existence existence, @Nullable Filter condition) {
    try {
      try {
        return stored.update(mode(Effect.EFFECT_MERGE, existence), removals, condition);
      } catch (FailureException e) {
        if (e.failure().reason() != ErrorReason.ERROR_REASON_REQUIRED
            || !e.failure().field().equals("operations")) {
          throw e;
        }
      }
      removals.put(Columns.EMPTY_MARK, SET_MARK);
      Optional<ByteString> written =
          stored.update(
              mode(Effect.EFFECT_MERGE, Existence.EXISTENCE_REQUIRED), removals, condition);
      return existence == Existence.EXISTENCE_OPTIONAL ? Optional.of(withoutValues()) : written;
    } catch (FailureException e) {
      if (e.failure().reason() != ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED) {
        throw e;
      }
      // An earlier attempt has written, by the other of the two calls.
      return Optional.of(withoutValues());
    }
  }

  private ByteString withoutValues() {
    return write.returned(write.key().sequenceId(), Message.getDefaultInstance(), Cell.NO_TIME);
  }

  private static UpdateMode mode(Effect effect, Existence existence) {
    // The SDKs throw when a column that they read as an INTEGER has become a DOUBLE.
    return UpdateMode.newBuilder()
        .setEffect(effect)
        .setExistence(existence)
        .setKeepTypes(true)
        .build();
  }
}
