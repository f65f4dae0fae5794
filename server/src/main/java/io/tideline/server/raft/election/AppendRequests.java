package io.tideline.server.raft.election;

import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import io.tideline.lsm.LogPosition;
import java.util.List;
import java.util.function.Supplier;

/** What a follower changes or refuses in its leader's requests, before JRaft sees them. */
final class AppendRequests {

  private AppendRequests() {}

  /**
   * A request without the entries up to a position that is committed, so that every leader has the
   * same ones. A repaired member may have more than its leader thinks, and no log of it. JRaft
   * would refuse, and have the leader go back to the first entry, which ends the node.
   */
  static AppendEntriesRequest after(LogPosition committed, AppendEntriesRequest request) {
    long known = committed.index() - request.getPrevLogIndex();
    if (known <= 0) {
      return request;
    }
    AppendEntriesRequest.Builder rest =
        request.toBuilder().setPrevLogIndex(committed.index()).setPrevLogTerm(committed.term());
    if (request.getEntriesCount() > 0) {
      List<EntryMeta> entries = request.getEntriesList();
      int skipped = (int) Math.min(known, entries.size());
      long bytes = entries.subList(0, skipped).stream().mapToLong(EntryMeta::getDataLen).sum();
      rest.clearEntries()
          .addAllEntries(entries.subList(skipped, entries.size()))
          .setData(request.getData().substring(Math.toIntExact(bytes)));
    }
    return rest.build();
  }

  /**
   * Whether entries take a member out of a group of two before that is committed. The leader may
   * stop before its own log has them. It would need this member's vote then, and not get it with a
   * shorter log; and this one would not stand, being no member. The removal commits without it.
   *
   * @param present the member's newest configuration
   */
  static boolean removesFromPairTooEarly(
      AppendEntriesRequest request, PeerId member, Supplier<ConfigurationEntry> present) {
    List<String> before = null;
    for (int i = 0; i < request.getEntriesCount(); i++) {
      EntryMeta entry = request.getEntries(i);
      if (entry.getType() != EntryType.ENTRY_TYPE_CONFIGURATION) {
        continue;
      }
      if (entry.getOldPeersCount() > 0) {
        before = entry.getOldPeersList();
        continue;
      }
      if (before == null) {
        // A change is joint first.
        before = present.get().getOldConf().getPeers().stream().map(PeerId::toString).toList();
      }
      if (before.size() == 2
          && before.contains(member.toString())
          && !entry.getPeersList().contains(member.toString())
          && request.getPrevLogIndex() + 1 + i > request.getCommittedIndex()) {
        return true;
      }
      before = List.of();
    }
    return false;
  }
}
