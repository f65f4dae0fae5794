package io.tideline.server.raft.election;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequestHeader;
import com.alipay.sofa.jraft.rpc.impl.core.AppendEntriesRequestProcessor;
import com.google.protobuf.Message;
import io.tideline.server.raft.jraft.OrderedExecutors;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * JRaft's handling of AppendEntries, in order for each pair of group and sender, as its pipeline
 * requires. JRaft's own way is a thread for each pair that wakes up every second.
 *
 * <p>Answers go out as they come. JRaft would hold each back until all earlier ones are sent, by
 * numbers that begin anew with each connection: an answer that is late for a connection that broke
 * takes the place of one of the next connection's, and all answers after it are held back for ever.
 * The order is of no use: the leader puts answers into the order of its requests itself.
 */
public final class OrderedAppendProcessor extends AppendEntriesRequestProcessor {

  private record Lane(String groupId, String receiver, String sender) {}

  private final Predicate<AppendEntriesRequest> muted;
  private final Consumer<String> awaitStart;
  private final Executor unordered;
  private final OrderedExecutors<Lane> lanes;

  /**
   * @param muted whether its group must not hear of a request
   * @param awaitStart as {@link MemberProcessors.Groups#awaitStart}
   */
  public OrderedAppendProcessor(
      Executor executor, Predicate<AppendEntriesRequest> muted, Consumer<String> awaitStart) {
    super(executor);
    this.muted = muted;
    this.awaitStart = awaitStart;
    this.unordered = executor;
    this.lanes = new OrderedExecutors<>(executor);
  }

  @Override
  public RpcProcessor.ExecutorSelector executorSelector() {
    return (requestClass, given) -> {
      AppendEntriesRequestHeader header = (AppendEntriesRequestHeader) given;
      return executorOf(new Lane(header.getGroupId(), header.getPeerId(), header.getServerId()));
    };
  }

  /** Where a request is to be handled: on the caller's thread if that cannot wait. */
  public Executor executorOf(AppendEntriesRequest request) {
    Lane lane = new Lane(request.getGroupId(), request.getPeerId(), request.getServerId());
    return handling -> {
      if (!(receiverOf(lane) instanceof NodeImpl node && node.runIfExtendsLog(request, handling))) {
        executorOf(lane).execute(handling);
      }
    };
  }

  @Override
  public Message processRequest(AppendEntriesRequest request, RpcRequestClosure done) {
    if (isProbe(request)) {
      // A leader that is told "no such group" asks again only a heartbeat later. A member that
      // opens a new group a moment after the others would know no leader until then.
      awaitStart.accept(request.getGroupId());
    }
    return muted.test(request)
        ? MemberProcessors.muted(defaultResp())
        : super.processRequest(request, done);
  }

  /** A leader's first message to a member, which looks for the end of its log; no heartbeat. */
  private static boolean isProbe(AppendEntriesRequest request) {
    return request.getEntriesCount() == 0 && request.hasData();
  }

  @Override
  public Message processRequest0(
      RaftServerService service, AppendEntriesRequest request, RpcRequestClosure done) {
    return service.handleAppendEntriesRequest(request, done);
  }

  /**
   * A group's node has ended. Should another one of it start while messages to the old one still
   * wait, the two may mix: that is a network that reorders, which Raft bears.
   */
  public void forget(String groupId) {
    lanes.removeIf(lane -> lane.groupId().equals(groupId));
  }

  /** Lanes are made only for groups that exist here: a stranger cannot fill memory with them. */
  private Executor executorOf(Lane lane) {
    Executor known = lanes.find(lane);
    if (known != null) {
      return known;
    }
    return receiverOf(lane) != null ? lanes.of(lane) : unordered;
  }

  private static @Nullable Node receiverOf(Lane lane) {
    PeerId receiver = new PeerId();
    return receiver.parse(lane.receiver)
        ? NodeManager.getInstance().get(lane.groupId, receiver)
        : null;
  }
}
