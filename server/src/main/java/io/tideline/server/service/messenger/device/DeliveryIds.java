package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.StoreOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** The delivery ids under which devices may have got their positions. */
final class DeliveryIds {

  /** The annotation of a messenger that was copied: the ids of its sources, as i64, big-endian. */
  private static final String FORMER = "tideline.former_delivery_ids";

  private DeliveryIds() {}

  /** The store's own comes first. */
  static List<Long> of(StoreOptions conversations) {
    ByteBuffer former =
        conversations
            .getAnnotations()
            .getValuesOrDefault(FORMER, ByteString.EMPTY)
            .asReadOnlyByteBuffer();
    List<Long> ids = new ArrayList<>(List.of(conversations.getDeliveryId()));
    while (former.remaining() >= Long.BYTES) {
      ids.add(former.getLong());
    }
    return ids;
  }
}
