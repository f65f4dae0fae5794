package io.tideline.server.courier;

import com.google.common.primitives.Bytes;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.Arrays;

/**
 * The encoded users in {@code [start, end)}.
 *
 * @param end empty for no bound
 */
record UserRange(byte[] start, byte[] end) {
  static final UserRange ALL = new UserRange(new byte[0], new byte[0]);

  static UserRange ofInboxes(PartitionDescriptor partition) {
    return new UserRange(partition.start(), partition.end());
  }

  /** The users whose record for a conversation lies in a partition of the membership store. */
  static UserRange ofMemberships(PartitionDescriptor partition, byte[] conversation) {
    return new UserRange(
        firstUser(partition.start(), conversation), firstUser(partition.end(), conversation));
  }

  /** A bound may lie between two records of one user. */
  private static byte[] firstUser(byte[] bound, byte[] conversation) {
    if (bound.length == 0) {
      return bound;
    }
    byte[] user = IdentifierCodec.encode(IdentifierCodec.decode(bound).subList(0, 1));
    return Arrays.compareUnsigned(Bytes.concat(user, conversation), bound) >= 0
        ? user
        : Arrays.copyOf(user, user.length + 1);
  }

  UserRange from(byte[] user) {
    return new UserRange(user, end);
  }

  boolean contains(byte[] user) {
    return Arrays.compareUnsigned(start, user) <= 0 && endsAfter(user);
  }

  boolean overlaps(UserRange other) {
    return endsAfter(other.start) && other.endsAfter(start);
  }

  private boolean endsAfter(byte[] user) {
    return end.length == 0 || Arrays.compareUnsigned(user, end) < 0;
  }
}
