package io.tideline.server.command.delivery;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;

/** The meta records that the cluster keeps in a membership store. */
public final class MembershipRecords {
  /** The version of a record that was not written for this conversation store. */
  public static final long FOREIGN = -1;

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

  /** A record with a member's state, and the application's own fields as they were. */
  public static Message merge(Message record, MemberState member, long deliveryId) {
    return record.toBuilder()
        .removeFields("through")
        .removeFields("earlier")
        .putAllFields(MemberIds.fields(member, deliveryId))
        .build();
  }
}
