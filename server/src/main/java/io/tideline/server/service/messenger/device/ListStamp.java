package io.tideline.server.service.messenger.device;

import com.google.common.hash.Hashing;
import io.tideline.proto.internal.v1.UserIndexPage;

/** A hash of all that changes a user's conversations without a notice for each. */
final class ListStamp {
  private ListStamp() {}

  /**
   * Never 0.
   *
   * @param own whatever else makes the caller read all conversations again
   */
  static long of(Device device, Sources sources, UserIndexPage changes, byte[] own) {
    return Hashing.murmur3_128()
            .newHasher()
            .putLong(sources.repairStamp())
            .putLong(changes.getErasedNumber())
            .putLong(changes.getInboxErasure())
            .putInt(device.stores().conversations().facts().getTtlChanges())
            .putBytes(own)
            .hash()
            .asLong()
        | 1;
  }
}
