package io.tideline.server.recovery;

import io.grpc.Status;
import io.grpc.StatusException;
import io.tideline.lsm.EngineState;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.Home;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.NodeCopies;
import io.tideline.proto.internal.v1.RecoverRequest;
import io.tideline.proto.internal.v1.RecoverResponse;
import io.tideline.server.catalog.CatalogLog;
import io.tideline.server.catalog.CatalogReplica;
import io.tideline.server.catalog.Changed;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Joins;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerRecovery;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.log.LogGroup;
import io.tideline.server.partition.PartitionHost;
import io.tideline.server.raft.storage.StoredGroup;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Plans an unsafe recovery from what all surviving nodes have, and records it in the catalog. If
 * the catalog has no majority either, the node with its most advanced copy does this, and makes
 * itself the catalog's only voter in the same write to its log.
 *
 * <p>Threading: safe for many threads, which it blocks; one recovery runs at a time.
 */
public final class RecoveryCoordinator {

  private static final Logger LOG = LoggerFactory.getLogger(RecoveryCoordinator.class);

  private final LocalCopies local;
  private final Members members;
  private final CatalogReplica catalog;
  private final CatalogLog catalogLog;
  private final PeerRecovery peers;
  private final InstantSource clock;
  private final ReentrantLock recovering = new ReentrantLock();

  public RecoveryCoordinator(
      LocalCopies local, CatalogLog catalogLog, PeerRecovery peers, InstantSource clock) {
    this.local = local;
    this.members = local.members();
    this.catalog = local.catalog();
    this.catalogLog = catalogLog;
    this.peers = peers;
    this.clock = clock;
  }

  /**
   * As the call {@code Recover}.
   *
   * @throws StatusException with a text for the operator
   */
  RecoverResponse recover(RecoverRequest request)
      throws StatusException, IOException, InterruptedException {
    if (!recovering.tryLock()) {
      throw Status.UNAVAILABLE
          .withDescription("another recovery is under way on " + members.self().nodeId())
          .asException();
    }
    try {
      return recoverLocked(request);
    } finally {
      recovering.unlock();
    }
  }

  private RecoverResponse recoverLocked(RecoverRequest request)
      throws StatusException, IOException, InterruptedException {
    CatalogImage image = imageAtEndOfLog();
    List<ClusterNode> nodes = nodes(image);
    Map<String, Broadcast.Failed<?>> silent = new LinkedHashMap<>();
    Survivors survivors = ask(nodes, silent);
    List<Survivors.Copy> catalogs = survivors.copies(PartitionHost.CATALOG_PARTITION);
    if (catalogs.isEmpty() || catalogs.getFirst().state().getDamaged()) {
      throw refusal(
          "no node that answers has an intact catalog. Start the nodes whose disks are left. If"
              + " there are none, restore a backup into a new cluster");
    }
    Survivors.Copy best = catalogs.getFirst();
    // While the catalog takes changes, the best copy is another one from moment to moment.
    if (!best.nodeId().equals(members.self().nodeId())
        && !(request.getPassedOn() && survivors.catalogHasMajority())) {
      ClusterNode node =
          nodes.stream()
              .filter(one -> one.getNodeId().equals(best.nodeId()))
              .findFirst()
              .orElseThrow();
      return passOn(request, member(node));
    }
    Optional<Member> newcomer =
        survivors.catalogHasMajority() ? Optional.empty() : newcomerAhead(nodes, survivors);
    if (newcomer.isPresent()) {
      return passOn(request, newcomer.get());
    }
    requireLostAsNamed(named(request, image.nodes()), nodes, silent);
    RecoveryPlan plan =
        new RecoveryPlan(image, nodes, survivors, request.getLostZonesList(), clock.millis());
    if (request.getConfirmed() && plan.isNeeded()) {
      LOG.warn(
          "UNSAFE RECOVERY: the cluster goes on without the disks of {}. Acknowledged writes may be lost",
          plan.describe().getLostNodesList());
      if (plan.forcesCatalog()) {
        forceCatalog(plan, best, survivors.nextTerm(PartitionHost.CATALOG_PARTITION));
      } else {
        propose(plan);
      }
    }
    return plan.describe();
  }

  /** With the entries that are not known to be committed: they may have been acknowledged. */
  private CatalogImage imageAtEndOfLog() throws IOException {
    CatalogReplica.Applied applied = catalog.applied();
    CatalogImage image = applied.image();
    Optional<LogGroup> log = local.log().existing(PartitionHost.CATALOG_PARTITION);
    if (log.isEmpty() || catalog.replica().isEmpty()) {
      return image;
    }
    StoredGroup stored = new StoredGroup(log.get(), EngineState.EMPTY);
    for (long index = applied.index() + 1; index <= log.get().lastIndex(); index++) {
      for (CommandBatch batch : stored.commands(index).stream().toList()) {
        for (Command command : batch.commands()) {
          if (command instanceof Command.ChangeCatalog one) {
            CatalogChange change =
                ProtoFormat.parse(CatalogChange.parser(), one.change(), "catalog change");
            image =
                image
                    .apply(change, batch.timeMillis(), batch.timeMillis(), batch.passedMillis())
                    .image();
          }
        }
      }
    }
    return image;
  }

  private List<ClusterNode> nodes(CatalogImage image) {
    if (image.nodes().getNodesCount() > 0) {
      return image.nodes().getNodesList();
    }
    return members.asFounders();
  }

  /**
   * @param silent gets the nodes that do not answer, and why
   */
  private Survivors ask(List<ClusterNode> nodes, Map<String, Broadcast.Failed<?>> silent)
      throws IOException, InterruptedException {
    List<ClusterNode> others =
        nodes.stream().filter(node -> !node.getNodeId().equals(members.self().nodeId())).toList();
    Broadcast<NodeCopies> asked =
        Broadcast.ask(others.stream().map(this::member).toList(), peers::copies);
    List<NodeCopies> reports = new ArrayList<>(List.of(local.list()));
    List<Broadcast.Outcome<NodeCopies>> outcomes = asked.await().all();
    for (int i = 0; i < others.size(); i++) {
      ClusterNode node = others.get(i);
      switch (outcomes.get(i)) {
        case Broadcast.Failed<NodeCopies> failed -> silent.put(node.getNodeId(), failed);
        case Broadcast.Answered<NodeCopies>(Member member, NodeCopies report) -> {
          if (report.getCopiesCount() > 0
              && Joins.hasSucceeded(node, report.getIncarnation(), report.getDataId())) {
            // On a disk that is fenced.
            silent.put(
                node.getNodeId(), new Broadcast.Refused<>(member, Status.FAILED_PRECONDITION));
          } else {
            reports.add(report);
          }
        }
      }
    }
    return new Survivors(reports);
  }

  /**
   * A node with a more advanced catalog that this catalog does not list. It has joined while this
   * node was away, and a recovery from here would fence it.
   */
  private Optional<Member> newcomerAhead(List<ClusterNode> nodes, Survivors survivors)
      throws InterruptedException {
    List<Member> unlisted =
        members.othersAndStrangers().stream()
            .filter(one -> nodes.stream().noneMatch(node -> node.getNodeId().equals(one.nodeId())))
            .toList();
    Broadcast.Outcomes<NodeCopies> told = Broadcast.ask(unlisted, peers::copies).await();
    List<NodeCopies> reports = new ArrayList<>(survivors.nodes());
    reports.addAll(told.answers().values());
    for (Broadcast.Failed<?> failed : told.failures()) {
      LOG.info("{} is not in this node's catalog: {}", failed.node().nodeId(), failed.why());
    }
    String best =
        new Survivors(reports).copies(PartitionHost.CATALOG_PARTITION).getFirst().nodeId();
    return unlisted.stream().filter(member -> member.nodeId().equals(best)).findFirst();
  }

  private Member member(ClusterNode node) {
    return members
        .byId(node.getNodeId())
        .orElseGet(
            () -> new Member(node.getNodeId(), node.getRaftAddress(), node.getGrpcAddress()));
  }

  private RecoverResponse passOn(RecoverRequest request, Member to)
      throws StatusException, InterruptedException {
    if (request.getPassedOn()) {
      throw refusal(to.nodeId() + " has the most advanced catalog; run the command there");
    }
    try {
      return peers.recover(to, request.toBuilder().setPassedOn(true).build()).get();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e.getCause()).asException();
    }
  }

  /** Ids of the nodes that a request calls lost. */
  private static List<String> named(RecoverRequest request, ClusterNodes nodes)
      throws StatusException {
    List<String> named = new ArrayList<>(request.getLostNodesList());
    for (String zone : request.getLostZonesList()) {
      if (!Home.zonesOf(nodes).contains(zone)) {
        throw refusal(
            "--lost-zone names %s, but the cluster's zones are %s"
                .formatted(zone, Home.zonesOf(nodes)));
      }
      nodes.getNodesList().stream()
          .filter(node -> node.getZone().equals(zone))
          .forEach(node -> named.add(node.getNodeId()));
    }
    return named;
  }

  /** A node that answers takes part, also if it is named: its disk may be an empty one. */
  private static void requireLostAsNamed(
      List<String> lost, List<ClusterNode> nodes, Map<String, Broadcast.Failed<?>> silent)
      throws StatusException {
    List<String> ids = nodes.stream().map(ClusterNode::getNodeId).toList();
    for (String node : lost) {
      if (!ids.contains(node)) {
        throw refusal("--lost names %s, but the cluster's nodes are %s".formatted(node, ids));
      }
    }
    for (Map.Entry<String, Broadcast.Failed<?>> node : silent.entrySet()) {
      if (node.getValue() instanceof Broadcast.TooOld) {
        throw refusal(
            node.getKey()
                + " runs an older version of Tideline. Upgrade it, or stop it if it is lost");
      }
    }
    List<String> unnamed = silent.keySet().stream().filter(id -> !lost.contains(id)).toList();
    if (!unnamed.isEmpty()) {
      throw refusal(
          "no answer from %s. Start every node whose disk is intact, and name the others with --lost"
              .formatted(String.join(", ", unnamed)));
    }
  }

  private void propose(RecoveryPlan plan) throws StatusException, InterruptedException {
    WriteOutcome<Changed> outcome = catalogLog.changeOnceLed(plan.change().toBuilder());
    if (!(outcome instanceof WriteOutcome.Applied)) {
      throw Status.UNAVAILABLE
          .withDescription("the catalog has not confirmed the recovery: " + outcome)
          .asException();
    }
  }

  /**
   * @param planned this node's copy, as the plan has seen it
   */
  private void forceCatalog(RecoveryPlan plan, Survivors.Copy planned, long term)
      throws IOException, InterruptedException {
    GroupMembers.Name self =
        plan.after().nodes().getNodesList().stream()
            .filter(node -> node.getNodeId().equals(members.self().nodeId()))
            .map(CatalogReplica::memberName)
            .findFirst()
            .orElseThrow(() -> new IOException("this node was removed from the cluster"));
    long nowMillis = clock.millis();
    CommandBatch change =
        new CommandBatch(
            nowMillis, List.of(new Command.ChangeCatalog(plan.change().toByteArray())));
    catalog.restart(
        durable -> {
          StoredGroup stored =
              new StoredGroup(local.log().group(PartitionHost.CATALOG_PARTITION), durable);
          if (stored.last().term() != planned.state().getLastTerm()) {
            throw new IOException("the catalog has had a leader meanwhile");
          }
          // First, so that no older program opens a log with this change.
          members.recall(plan.after().nodes());
          stored.force(stored.last().index(), change, self, term);
          Failpoint.RECOVERY_LOGGED.pass();
          members.enter(self.incarnation());
          Failpoint.RECOVERY_DECIDED.pass();
        });
  }

  private static StatusException refusal(String why) {
    return Status.FAILED_PRECONDITION.withDescription(why).asException();
  }
}
