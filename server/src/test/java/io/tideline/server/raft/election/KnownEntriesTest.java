package io.tideline.server.raft.election;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.ByteString;
import io.tideline.lsm.LogPosition;
import org.junit.jupiter.api.Test;

/** A member is sent entries that are in its state, and no longer in its log. */
class KnownEntriesTest {

  @Test
  void onlyThoseAfterItsStateAreTaken() {
    assertThat(AppendRequests.after(new LogPosition(17, 4), request(15, 3, "a", "bb", "ccc")))
        .isEqualTo(request(17, 4, "ccc"));
  }

  @Test
  void ifItHasAllOfThemItAgrees() {
    assertThat(AppendRequests.after(new LogPosition(17, 4), request(0, 0, "a", "bb")))
        .isEqualTo(request(17, 4));
  }

  private static AppendEntriesRequest request(long index, long term, String... entries) {
    AppendEntriesRequest.Builder request =
        AppendEntriesRequest.newBuilder()
            .setGroupId("p0")
            .setServerId("n1:0:1")
            .setPeerId("n2:0:1")
            .setTerm(4)
            .setCommittedIndex(17)
            .setPrevLogIndex(index)
            .setPrevLogTerm(term)
            .setData(ByteString.copyFromUtf8(String.join("", entries)));
    for (String entry : entries) {
      request.addEntries(
          EntryMeta.newBuilder()
              .setTerm(4)
              .setType(EntryType.ENTRY_TYPE_DATA)
              .setDataLen(entry.length()));
    }
    return request.build();
  }
}
