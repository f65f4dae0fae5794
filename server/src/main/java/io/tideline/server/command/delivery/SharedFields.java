package io.tideline.server.command.delivery;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.ProtoFormat;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * A member's fields that guards check, such as a role. Their {@link MemberState} has them. The
 * membership record has a copy and a list of their names, so that lists, devices and dumps get
 * them.
 */
public final class SharedFields {

  /**
   * Each send reads the sender's record, and a step writes up to a thousand. Part of the format.
   */
  public static final int BYTES_MAX = 1 << 10;

  /** The field of a membership record that lists their names. */
  public static final String NAMES_FIELD = "member_shared";

  private SharedFields() {}

  public static Message of(MemberState member) {
    try {
      return Message.parseFrom(member.getShared());
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException("a member's record was parsed, but its shared fields fail", e);
    }
  }

  /** For {@link MemberState#getShared}. */
  public static ByteString encode(Message fields) {
    return UnsafeByteOperations.unsafeWrap(ProtoFormat.encode(fields));
  }

  /** The copies in a membership record. */
  public static Message in(Message record) {
    List<String> names =
        record
            .getFieldsOrDefault(NAMES_FIELD, Value.getDefaultInstance())
            .getStringListValue()
            .getValuesList();
    Message.Builder shared = Message.newBuilder();
    for (String name : names) {
      if (record.containsFields(name) && !MembershipRecords.CLUSTER_FIELDS.contains(name)) {
        shared.putFields(name, record.getFieldsOrThrow(name));
      }
    }
    return shared.build();
  }
}
