package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.OwnIds;
import io.tideline.proto.internal.v1.Preview;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a user's inbox may still lack: the writes that the caller names as their own. Those are only
 * claims, so they never change a row. They have it read from its conversation, whose roster decides
 * what the user sees.
 *
 * <p>Lifetime: one read of the inbox.
 */
final class Undelivered {
  private final Map<ByteString, OwnIds> own = new HashMap<>();

  Undelivered(List<OwnIds> claimed) {
    for (OwnIds ids : claimed) {
      own.merge(ids.getConversation(), ids, Undelivered::newest);
    }
  }

  private static OwnIds newest(OwnIds one, OwnIds other) {
    return one.toBuilder()
        .setSent(Math.max(one.getSent(), other.getSent()))
        .setRead(Math.max(one.getRead(), other.getRead()))
        .build();
  }

  Set<ByteString> conversations() {
    return own.keySet();
  }

  /** Whether the bounds that the user's index has of a conversation may be too low. */
  boolean outdates(ByteString conversation, InboxMark mark) {
    return mark.getIndex().getConversation().isEmpty()
        || lastId(ownIn(conversation)) > mark.getThrough();
  }

  /** Whether a preview, with the entries through this id, has the caller's writes. */
  boolean isShownBy(ByteString conversation, Preview preview, long through) {
    OwnIds ids = ownIn(conversation);
    return lastId(ids) <= through && ids.getRead() <= preview.getCursor();
  }

  private OwnIds ownIn(ByteString conversation) {
    return own.getOrDefault(conversation, OwnIds.getDefaultInstance());
  }

  private static long lastId(OwnIds ids) {
    return Math.max(ids.getSent(), ids.getRead());
  }
}
