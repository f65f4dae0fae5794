package io.tideline.server.command.delivery;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.messenger.Sight;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The meta records that the cluster keeps in a membership store. */
public final class MembershipRecords {
  /** The version of a record that was not written for this conversation store. */
  public static final long FOREIGN = -1;

  /** In a copied record, until its member is adopted: their encoded {@code MemberExtras}. */
  public static final String EXTRAS_FIELD = "tideline.member";

  /** The fields that only the cluster writes. */
  public static final List<String> CLUSTER_FIELDS =
      Stream.concat(
              Sight.FIELDS.stream(),
              Stream.of(
                  MemberIds.VERSION_FIELD,
                  MemberIds.DELIVERY_ID_FIELD,
                  MemberIds.HIDDEN_FIELD,
                  SharedFields.NAMES_FIELD))
          .toList();

  /** What the record of a stranger says: no ids, and a version below that of every join. */
  public static final MemberState STRANGER =
      MemberState.newBuilder().addPeriods(MemberPeriod.newBuilder().setThrough(0)).build();

  private MembershipRecords() {}

  /** The record's timeline, which also decides its partition. */
  public static byte[] key(ByteString user, ByteString conversation) {
    return user.concat(conversation).toByteArray();
  }

  /** The {@link MemberState#getVersion} that a record was made of, or {@link #FOREIGN}. */
  public static long version(Message record, long deliveryId) {
    Value none = Value.getDefaultInstance();
    Value owner = record.getFieldsOrDefault(MemberIds.DELIVERY_ID_FIELD, none);
    return owner.hasInt64Value() && owner.getInt64Value() == deliveryId
        ? record.getFieldsOrDefault(MemberIds.VERSION_FIELD, none).getInt64Value()
        : FOREIGN;
  }

  /** Whether a record only holds an application's fields for a {@link #STRANGER}. */
  public static boolean isOfAStranger(Message record) {
    Value zero = Value.newBuilder().setInt64Value(0).build();
    // An update of its ranges, where that is allowed, makes it the application's own record.
    return zero.equals(record.getFieldsMap().get(MemberIds.VERSION_FIELD))
        && zero.equals(record.getFieldsMap().get("through"));
  }

  /** Has the courier tell the user's devices that an application has written a record. */
  public static void noteFieldsChanged(WriteBatch out, byte[] key) {
    out.putRecord(RecordTables.DUE, key, new byte[0], WriteBatch.NEVER);
  }

  public static boolean namesRanges(Collection<String> fieldNames) {
    return Sight.FIELDS.stream().anyMatch(fieldNames::contains);
  }

  /** Without the cluster's fields, and without the copies of shared ones. */
  public static Message applicationFields(Message record) {
    Message.Builder fields = record.toBuilder();
    CLUSTER_FIELDS.forEach(fields::removeFields);
    SharedFields.in(record).getFieldsMap().keySet().forEach(fields::removeFields);
    return fields.build();
  }

  /**
   * What an application's write makes of a record: its fields, beside the cluster's as they were.
   *
   * @param present null if there is no record
   */
  public static Message written(@Nullable Message present, Message asked) {
    Map<String, Value> kept =
        present == null ? MemberIds.fields(STRANGER, 0) : present.getFieldsMap();
    return applicationFields(asked).toBuilder()
        .putAllFields(Maps.filterKeys(kept, CLUSTER_FIELDS::contains))
        .putAllFields(present == null ? Map.of() : SharedFields.in(present).getFieldsMap())
        .build();
  }

  /** What an application's delete leaves of a record; empty unless it is a member's. */
  public static Optional<Message> deleted(Message present) {
    return present
                .getFieldsOrDefault(MemberIds.VERSION_FIELD, Value.getDefaultInstance())
                .getInt64Value()
            != 0
        ? Optional.of(written(present, Message.getDefaultInstance()))
        : Optional.empty();
  }

  /** A record with a member's state, and the application's own fields as they were. */
  public static Message merge(Message record, MemberState member, long deliveryId) {
    return applicationFields(record).toBuilder()
        .putAllFields(MemberIds.fields(member, deliveryId))
        .build();
  }
}
