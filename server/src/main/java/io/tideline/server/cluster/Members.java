package io.tideline.server.cluster;

import com.google.common.collect.Lists;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All nodes of a cluster, and which of them this is. Who they are says the configuration, and the
 * catalog since one has joined or left; where they are is what each has said of itself.
 *
 * <p>Threading: safe for many threads.
 */
public final class Members {

  /** What others say goes into a file and to resolvers. */
  private static final Pattern ADDRESS =
      Pattern.compile("(?:\\[[0-9A-Fa-f:.%]{1,64}\\]|[0-9A-Za-z._-]{1,253}):([0-9]{1,5})");

  private static final int PORT_MAX = 65_535;

  /** Bounds the memory for names that callers give. */
  private static final int STRANGERS_MAX = 16;

  private final String clusterId;
  private final Member self;
  private final MemberBook book;
  private final PeerTransport transport;
  private volatile List<Member> all;
  private volatile Zones zones = Zones.NONE;

  /** Whether the last list was one that may be old. Guarded by this. */
  private boolean isRecalled;

  /** The last one that has called and is not known; null if there is none. */
  private final AtomicReference<@Nullable Member> stranger = new AtomicReference<>();

  /** Those that were not known when they last called, the latest last. Guarded by this. */
  private final SequencedMap<String, Member> strangers = new LinkedHashMap<>();

  /**
   * @param clusterId names the cluster; the same on all its nodes and on those of no other
   * @param self this node
   * @param all every node once, {@code self} among them, in any order
   * @param book told of what changes, by the thread that learns of it
   * @param transport how the others are called
   * @throws IllegalArgumentException if an id is there twice, or {@code self} is not
   */
  public Members(
      String clusterId, Member self, List<Member> all, MemberBook book, PeerTransport transport) {
    this.clusterId = Objects.requireNonNull(clusterId, "clusterId");
    this.self = self;
    this.book = book;
    this.transport = transport;
    this.all = all.stream().sorted(Comparator.comparing(Member::nodeId)).toList();
    if (!this.all.contains(self)) {
      throw new IllegalArgumentException(self + " is not among " + all);
    }
    if (all.stream().distinct().count() < all.size()) {
      throw new IllegalArgumentException("an id twice in " + all);
    }
  }

  /** Members that talk in plain text. */
  public Members(String clusterId, Member self, List<Member> all, MemberBook book) {
    this(clusterId, self, all, book, PeerTransport.PLAIN);
  }

  /** Members of whom nobody needs to know after a restart. */
  public Members(String clusterId, Member self, List<Member> all) {
    this(clusterId, self, all, MemberBook.NONE);
  }

  /** A cluster of one. */
  public static Members alone(String clusterId, Member self) {
    return new Members(clusterId, self, List.of(self));
  }

  public String clusterId() {
    return clusterId;
  }

  public Member self() {
    return self;
  }

  /** How this node calls the others, and is called by them. */
  public PeerTransport transport() {
    return transport;
  }

  public Zones zones() {
    return zones;
  }

  /** Every node, by id. */
  public List<Member> all() {
    return all;
  }

  /** Every node but this one, by id. */
  public List<Member> others() {
    return all.stream().filter(member -> !member.equals(self)).toList();
  }

  public boolean isAlone() {
    List<Member> present = all;
    return present.size() == 1 && present.contains(self);
  }

  /** Whether this node has left the cluster. */
  public boolean hasLeft() {
    return !all.contains(self);
  }

  /** As {@link MemberBook#incarnation}. */
  public int incarnation() {
    return book.incarnation();
  }

  /** As {@link MemberBook#entered}. */
  public void enter(int incarnation) throws IOException {
    book.entered(incarnation);
  }

  /** As {@link MemberBook#entry}. */
  public Optional<JoinResponse> entry() throws IOException, InterruptedException {
    return book.entry();
  }

  /**
   * Takes note of which nodes there are. Where those are that are known already, they say
   * themselves.
   *
   * @param nodes as the catalog says; none if they are those of the configuration
   */
  public void follow(ClusterNodes nodes) {
    book.activated(ClusterVersion.of(nodes.getActiveVersion()));
    zones = Zones.of(nodes, self.nodeId());
    take(nodes, false);
  }

  /**
   * Forgets the nodes that only an old list has named, unless the catalog has spoken since.
   *
   * @param current of a catalog that was found current
   */
  public synchronized void settle(ClusterNodes current) {
    if (isRecalled) {
      follow(current);
    }
  }

  private void take(ClusterNodes nodes, boolean mayBeOld) {
    if (nodes.getNodesCount() == 0) {
      return;
    }
    List<Member> now;
    synchronized (this) {
      isRecalled = mayBeOld;
      now =
          nodes.getNodesList().stream()
              .map(
                  node ->
                      byId(node.getNodeId())
                          .orElseGet(
                              () ->
                                  new Member(
                                      node.getNodeId(),
                                      node.getRaftAddress(),
                                      node.getGrpcAddress())))
              .sorted(Comparator.comparing(Member::nodeId))
              .toList();
      if (now.equals(all)) {
        return;
      }
      all = now;
    }
    book.changed(now);
  }

  /** All nodes as they count while the catalog has no list. */
  public List<ClusterNode> asFounders() {
    return all.stream()
        .map(
            member ->
                ClusterNode.newBuilder()
                    .setNodeId(member.nodeId())
                    .setRaftAddress(member.raftAddress())
                    .setGrpcAddress(member.grpcAddress())
                    .setIncarnation(GroupMembers.FIRST_INCARNATION)
                    .build())
        .toList();
  }

  /** Every node's id, ascending. */
  public List<String> ids() {
    return all.stream().map(Member::nodeId).toList();
  }

  public Optional<Member> byId(String nodeId) {
    List<Member> sorted = all;
    int index = Collections.binarySearch(Lists.transform(sorted, Member::nodeId), nodeId);
    return index < 0 ? Optional.empty() : Optional.of(sorted.get(index));
  }

  /** As {@link #follow}, of a list that may be older than what is known: nobody is forgotten. */
  public void recall(ClusterNodes stored) {
    book.activated(ClusterVersion.of(stored.getActiveVersion()));
    if (stored.getHomeCount() > 0) {
      zones = Zones.of(stored, self.nodeId());
    }
    if (stored.getNodesCount() == 0) {
      return;
    }
    ClusterNodes.Builder known = stored.toBuilder();
    for (Member member : all) {
      if (stored.getNodesList().stream().noneMatch(n -> n.getNodeId().equals(member.nodeId()))) {
        known.addNodes(
            ClusterNode.newBuilder()
                .setNodeId(member.nodeId())
                .setRaftAddress(member.raftAddress())
                .setGrpcAddress(member.grpcAddress()));
      }
    }
    take(known.build(), true);
  }

  /** Takes note of where another member says that it is, if that can be. */
  public void toldBy(Member member) {
    if (!isAddress(member.raftAddress()) || !isAddress(member.grpcAddress())) {
      return;
    }
    synchronized (this) {
      Optional<Member> known = byId(member.nodeId());
      if (known.isEmpty() && !member.equals(self)) {
        stranger.set(member);
        strangers.putLast(member.nodeId(), member);
        if (strangers.size() > STRANGERS_MAX) {
          strangers.pollFirstEntry();
        }
      }
      if (member.equals(self) || known.isEmpty() || known.get().isWhere(member)) {
        return;
      }
      all = all.stream().map(other -> other.equals(member) ? member : other).toList();
    }
    book.moved(member);
  }

  /**
   * A node that has called since the last time and is not known here. It may have joined while this
   * one was away, or have left.
   */
  public Optional<Member> takeStranger() {
    return Optional.ofNullable(stranger.getAndSet(null));
  }

  /** As {@link #others}, and the nodes that have called lately and are not known here. */
  public synchronized List<Member> othersAndStrangers() {
    return Stream.concat(others().stream(), strangers.values().stream()).distinct().toList();
  }

  private static boolean isAddress(String text) {
    Matcher address = ADDRESS.matcher(text);
    return address.matches() && Integer.parseInt(address.group(1)) <= PORT_MAX;
  }

  /**
   * The members that hold a partition's copies.
   *
   * @param nodeIds as in the partition's descriptor: empty for all
   */
  public List<Member> of(List<String> nodeIds) {
    return nodeIds.isEmpty()
        ? all
        : nodeIds.stream().map(this::byId).flatMap(Optional::stream).toList();
  }

  /**
   * Whether this node has the only copy of a partition.
   *
   * @param nodeIds as in {@link #of}
   */
  public boolean isOnlySelf(List<String> nodeIds) {
    return nodeIds.isEmpty() ? isAlone() : nodeIds.equals(List.of(self.nodeId()));
  }
}
