package io.tideline.server.raft.election;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import io.tideline.server.raft.storage.Membership;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A member that leaves a group of two must not keep the other one from being elected. */
class PairRemovalTest {

  @Test
  void aMemberOfTwoTakesItsRemovalOnlyWhenThatIsCommitted() {
    assertThat(refuses("ab>b", 10, "b")).isTrue();
    assertThat(refuses("ab>b", 11, "b")).isFalse();
    assertThat(refuses(">ab", 11, "ab>bc", "bc")).as("both steps at once").isTrue();
    assertThat(refuses(">ab", 10, "ab>bc")).as("the joint step needs its word").isFalse();
    assertThat(refuses("ab>ac", 10, "ac")).as("it stays").isFalse();
    assertThat(refuses("abc>bc", 10, "bc")).as("the others are a majority").isFalse();
  }

  /** Of member a, whose log ends at 10. "ab>bc" is the joint step from a and b to b and c. */
  private static boolean refuses(String present, long committed, String... entries) {
    AppendEntriesRequest.Builder request =
        AppendEntriesRequest.newBuilder().setPrevLogIndex(10).setCommittedIndex(committed);
    for (String entry : entries) {
      request.addEntries(
          EntryMeta.newBuilder()
              .setTerm(1)
              .setType(EntryType.ENTRY_TYPE_CONFIGURATION)
              .addAllOldPeers(old(entry))
              .addAllPeers(next(entry)));
    }
    return AppendRequests.removesFromPairTooEarly(
        request.buildPartial(),
        Membership.first("a"),
        () ->
            new ConfigurationEntry(
                new LogId(),
                JRaftUtils.getConfiguration(String.join(",", next(present))),
                JRaftUtils.getConfiguration(String.join(",", old(present)))));
  }

  private static List<String> old(String change) {
    return peers(change.substring(0, Math.max(0, change.indexOf('>'))));
  }

  private static List<String> next(String change) {
    return peers(change.substring(change.indexOf('>') + 1));
  }

  private static List<String> peers(String names) {
    return names
        .chars()
        .mapToObj(Character::toString)
        .map(Membership::first)
        .map(PeerId::toString)
        .toList();
  }
}
