package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.StateRead;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.server.service.error.Limits;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds a user's newest conversations. Their index has no time for large groups, and names them
 * first, so those are asked for their last message.
 */
record FirstScreen(Device device, Sources sources) {
  /** The time of a large group in the index. */
  private static final long UNKNOWN_MILLIS = Long.MAX_VALUE;

  /** The answer of each takes two events of a page. */
  private static final int GROUPS_MAX = 400;

  List<ByteString> newest(int count) throws Exception {
    Map<ByteString, Long> times = indexed(count);
    if (times.containsValue(UNKNOWN_MILLIS)) {
      times = indexed(count + GROUPS_MAX);
      timeGroups(times);
    }
    return times.entrySet().stream()
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .limit(count)
        .map(Map.Entry::getKey)
        .toList();
  }

  private Map<ByteString, Long> indexed(int limit) throws Exception {
    UserIndexPage index =
        sources.index(ReadUserIndexRequest.newBuilder().setNewest(true).setLimit(limit));
    Map<ByteString, Long> times = new LinkedHashMap<>();
    for (int i = 0; i < index.getConversationsCount(); i++) {
      ByteString name = index.getConversations(i);
      if (Position.isConversation(name, device.stores().conversations().schema())) {
        times.put(name, index.getNumbers(i));
      }
    }
    return times;
  }

  /** A group that gives no answer stays first. */
  private void timeGroups(Map<ByteString, Long> times) throws Exception {
    MemberRead.Builder onlyView =
        MemberRead.newBuilder()
            .setThrough(Long.MAX_VALUE)
            .setState(StateRead.newBuilder().setWithView(true).setRecent(0));
    List<MemberRead> reads =
        times.entrySet().stream()
            .filter(one -> one.getValue() == UNKNOWN_MILLIS)
            .limit(GROUPS_MAX)
            .map(one -> onlyView.setConversation(one.getKey()).build())
            .toList();
    List<MemberPage> pages =
        sources.conversations(reads, new Room(Limits.PAGE_ENTRIES_MAX, Limits.PAGE_BYTES_DEFAULT));
    for (int i = 0; i < pages.size(); i++) {
      if (pages.get(i).hasView()) {
        times.put(
            reads.get(i).getConversation(),
            pages.get(i).getView().getRow().getLastMessage().getAppendTimeMs());
      }
    }
  }
}
