package io.tideline.server.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.storage.LogManager;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.tideline.server.log.GroupMeta;
import io.tideline.server.raft.RaftHosts.Host;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower takes short entries on threads that all groups share, and never holds those up. */
@Tag("slow")
final class DirectAppendTest {

  private static final Duration SOON = Duration.ofSeconds(30);

  private static RaftHosts cluster;
  private static Host follower;
  private static NodeImpl node;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new RaftHosts(directory, 3, 1, RaftHosts.DEFAULT_TIMEOUT);
    follower = cluster.followerThatHas(1, "before", SOON);
    node = (NodeImpl) ((JRaftGroup) follower.groups.get(1L)).node();
  }

  @AfterAll
  static void stop() throws Exception {
    cluster.close();
  }

  @Test
  void onlyShortDataOfItsLeaderAtTheEndOfTheLogIsTakenAtOnce() {
    AppendEntriesRequest next = nextEntry();
    await().atMost(SOON).until(() -> node.runIfExtendsLog(next, () -> {}));

    assertThat(
            List.of(
                next.toBuilder().clearEntries(),
                next.toBuilder().setPrevLogIndex(next.getPrevLogIndex() + 1),
                next.toBuilder().setPrevLogIndex(next.getPrevLogIndex() - 1),
                next.toBuilder().setTerm(next.getTerm() + 1).setPrevLogTerm(next.getTerm() + 1),
                next.toBuilder().setServerId(next.getPeerId()),
                next.toBuilder()
                    .setData(ByteString.copyFrom(new byte[LogManager.SHORT_BYTES_MAX + 1])),
                next.toBuilder()
                    .setEntries(
                        0,
                        next.getEntries(0).toBuilder()
                            .setType(EntryType.ENTRY_TYPE_CONFIGURATION))))
        .noneMatch(other -> node.runIfExtendsLog(other.build(), () -> {}));
  }

  @Test
  void theLogGoesOnWhileAnAnswerWaitsForTheNodesLock() {
    AppendEntriesRequest next = nextEntry();
    CompletableFuture<Message> answer = new CompletableFuture<>();
    RpcRequestClosure done =
        new RpcRequestClosure(null) {
          @Override
          public void sendResponse(Message sent) {
            answer.complete(sent);
          }
        };
    Runnable underLock =
        () -> {
          CompletableFuture<Boolean> disk = new CompletableFuture<>();
          follower.hang = disk;
          assertThat(node.handleAppendEntriesRequest(next, done)).isNull();
          assertThat(answer).isNotDone();
          disk.complete(true);

          assertThat(follower.log.group(2).saveMeta(GroupMeta.NONE)).succeedsWithin(SOON);
          assertThat(follower.log.group(1).lastIndex()).isEqualTo(next.getPrevLogIndex() + 1);
        };

    await().atMost(SOON.multipliedBy(2)).until(() -> node.runIfExtendsLog(next, underLock));

    assertThat(answer)
        .succeedsWithin(SOON)
        .matches(sent -> ((AppendEntriesResponse) sent).getSuccess());
  }

  /** An entry that the leader does not have, and so never commits. */
  private static AppendEntriesRequest nextEntry() {
    long term = node.getCurrentTerm();
    return AppendEntriesRequest.newBuilder()
        .setGroupId(node.getGroupId())
        .setServerId(node.getLeaderId().toString())
        .setPeerId(node.getServerId().toString())
        .setTerm(term)
        .setPrevLogTerm(term)
        .setPrevLogIndex(node.getLastLogIndex())
        .setCommittedIndex(node.getLastAppliedLogIndex())
        .addEntries(
            EntryMeta.newBuilder().setTerm(term).setType(EntryType.ENTRY_TYPE_DATA).setDataLen(1))
        .setData(ByteString.copyFrom(new byte[1]))
        .build();
  }
}
