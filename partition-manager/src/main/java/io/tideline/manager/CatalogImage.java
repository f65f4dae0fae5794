package io.tideline.manager;

import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.StoreState;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * All stores and partitions of a cluster at one moment. Immutable: a change gives another image,
 * which shares with this one all but a few nodes of trees.
 *
 * <p>Invariants: (1) ids of stores and partitions are never given twice; (2) the partitions of a
 * store cover all identifiers without gap or overlap; (3) no two stores hold one name, unless the
 * data of one is being deleted, or one is being restored to replace the other.
 */
public final class CatalogImage {

  /** Most stores of a cluster: each node keeps the image of all of them in memory. */
  public static final int STORES_MAX = 1024;

  /** Most partitions a store can be created with. */
  public static final int INITIAL_PARTITIONS_MAX = 1024;

  /**
   * Most partitions of all stores with a copy on one node. Even an idle one takes heap and
   * processor time, and a node opens all before it serves. So many leave room for one store of the
   * most partitions beside a dropped one whose data is still kept.
   */
  public static final int NODE_PARTITIONS_MAX = 2 * INITIAL_PARTITIONS_MAX;

  /**
   * Most split points of one split. Each successor has a group to start at the same moment, and one
   * that is too large still can be split again.
   */
  public static final int SPLIT_POINTS_MAX = 7;

  /** A cluster without a store. Partition 0 is the catalog itself. */
  public static final CatalogImage EMPTY =
      new CatalogImage(
          TreePMap.empty(),
          TreePMap.empty(),
          PartitionIndex.EMPTY,
          1,
          1,
          Set.of(),
          ClusterNodes.getDefaultInstance(),
          AccessImage.EMPTY,
          ErasureImage.EMPTY,
          ChangeTrail.begin());

  /**
   * What differs between two images.
   *
   * @param stores ids of stores of which other facts hold, or that are new or gone
   * @param partitions ids of partitions that are different, new or gone
   */
  public record Changed(Set<Long> stores, Set<Long> partitions) {}

  private final TreePMap<Long, StoreDescriptor> byId;
  private final TreePMap<String, Long> names;
  private final PartitionIndex index;
  private final long nextStoreId;
  private final long nextPartitionId;
  private final Set<String> drained;
  private final ClusterNodes nodes;
  private final AccessImage access;
  private final ErasureImage erasures;
  private final ChangeTrail trail;

  CatalogImage(
      TreePMap<Long, StoreDescriptor> byId,
      TreePMap<String, Long> names,
      PartitionIndex index,
      long nextStoreId,
      long nextPartitionId,
      Set<String> drained,
      ClusterNodes nodes,
      AccessImage access,
      ErasureImage erasures,
      ChangeTrail trail) {
    this.byId = byId;
    this.names = names;
    this.index = index;
    this.nextStoreId = nextStoreId;
    this.nextPartitionId = nextPartitionId;
    this.drained = drained;
    this.nodes = nodes;
    this.access = access;
    this.erasures = erasures;
    this.trail = trail;
  }

  /**
   * The image made of persisted records.
   *
   * @param drained nodes that are to have no copies
   * @param nodes as in {@link #nodes()}
   * @throws IllegalArgumentException if they break an invariant, or are of a newer program
   */
  public static CatalogImage of(
      Collection<StoreDescriptor> stores,
      long nextStoreId,
      long nextPartitionId,
      Set<String> drained,
      ClusterNodes nodes) {
    var _ = ClusterVersion.of(nodes.getActiveVersion());
    CatalogEdit edit =
        new CatalogEdit(
            new CatalogImage(
                EMPTY.byId,
                EMPTY.names,
                EMPTY.index,
                nextStoreId,
                nextPartitionId,
                Set.copyOf(drained),
                nodes,
                AccessImage.EMPTY,
                ErasureImage.EMPTY,
                ChangeTrail.begin()));
    stores.forEach(edit::load);
    return edit.image();
  }

  /** The same with the accounts that were persisted. */
  public CatalogImage with(AccessImage accounts) {
    return new CatalogImage(
        byId,
        names,
        index,
        nextStoreId,
        nextPartitionId,
        drained,
        nodes,
        accounts,
        erasures,
        trail);
  }

  /** The same with the erasures that were persisted. */
  public CatalogImage with(ErasureImage open) {
    return new CatalogImage(
        byId, names, index, nextStoreId, nextPartitionId, drained, nodes, access, open, trail);
  }

  /** The erasures that are not complete. */
  public ErasureImage erasures() {
    return erasures;
  }

  /** Accounts, with their grants and tokens. */
  public AccessImage access() {
    return access;
  }

  TreePMap<Long, StoreDescriptor> byId() {
    return byId;
  }

  TreePMap<String, Long> names() {
    return names;
  }

  PartitionIndex index() {
    return index;
  }

  ChangeTrail trail() {
    return trail;
  }

  /**
   * What was changed since an earlier image, in a time that does not depend on how many partitions
   * there are; empty if that cannot be said any more, or this image did not come from that one.
   */
  public Optional<Changed> changedSince(CatalogImage earlier) {
    return trail.since(earlier.trail);
  }

  public long nextStoreId() {
    return nextStoreId;
  }

  public long nextPartitionId() {
    return nextPartitionId;
  }

  /** Nodes that are to have no copies. */
  public Set<String> drained() {
    return drained;
  }

  /** All nodes of the cluster; none while they are those that it was configured with. */
  public ClusterNodes nodes() {
    return nodes;
  }

  /** What nodes may write. It never falls. */
  public ClusterVersion activeVersion() {
    return ClusterVersion.of(nodes.getActiveVersion());
  }

  /**
   * Whether an unsafe recovery has given a node up, so that it can return only on an empty disk.
   */
  public boolean isFenced(String nodeId) {
    return NodeList.find(nodes.getNodesList(), nodeId)
        .filter(node -> node.getDataId().equals(RecoveryChanges.LOST_DISK))
        .isPresent();
  }

  /** The data id of the newest disk that a node has told of; empty if it has told of none. */
  public String diskOf(String nodeId) {
    return DiskChanges.dataId(nodes, nodeId);
  }

  /**
   * Whether a node has been on its {@link #diskOf present disk} since before a store was created.
   */
  public boolean isDiskOlder(String nodeId, long storeId) {
    long first = DiskChanges.disk(nodes, nodeId).getFirstStoreId();
    return first > 0 && storeId >= first;
  }

  /** Whether copies and leaders are spread over the nodes by themselves. */
  public boolean isBalanced() {
    return !nodes.getBalanceOff();
  }

  /** The store that holds a name, in any state but PURGING. */
  public Optional<StoreDescriptor> find(String name) {
    return Optional.ofNullable(names.get(name)).flatMap(this::find);
  }

  public Optional<StoreDescriptor> find(long storeId) {
    return Optional.ofNullable(byId.get(storeId));
  }

  /** The store of a partition that is in use, was in use, or will take the place of another one. */
  public Optional<StoreDescriptor> storeOf(long partitionId) {
    return index.storeOf(partitionId).flatMap(this::find);
  }

  /** A partition that is in use, or is kept though others have taken its place. */
  public Optional<PartitionDescriptor> partition(long partitionId) {
    return storeOf(partitionId)
        .flatMap(s -> s.partition(partitionId).or(() -> s.formerPartition(partitionId)));
  }

  /** Whether others have taken a partition's place, and it is kept for nodes that lack them. */
  public boolean isFormer(PartitionDescriptor partition) {
    return find(partition.storeId())
        .flatMap(store -> store.formerPartition(partition.partitionId()))
        .isPresent();
  }

  /** All stores in any state, by id. */
  public Collection<StoreDescriptor> stores() {
    return byId.values();
  }

  /** Stores that hold a name, by name. */
  public List<StoreDescriptor> storesByName() {
    return names.values().stream().map(byId::get).toList();
  }

  /**
   * Partitions, in use or not, of stores that serve or are being made, of which a node has a copy,
   * or is getting or losing one. By id.
   */
  public List<PartitionDescriptor> on(String nodeId) {
    return partitions(index.on(nodeId))
        .filter(p -> find(p.storeId()).filter(StoreDescriptor::isKept).isPresent())
        .toList();
  }

  /** How many partitions of all stores a node has, as {@link #NODE_PARTITIONS_MAX} counts them. */
  public int countOn(String nodeId) {
    return index.on(nodeId).size();
  }

  /**
   * Partitions of live stores that are being split, merged or moved, or that others have taken the
   * place of, or of which a node has yet to delete a copy or to renew one. Of dropped stores, only
   * those with a renewal. By id.
   */
  public List<PartitionDescriptor> changing() {
    return partitions(index.changing())
        .filter(p -> find(p.storeId()).filter(store -> goesOn(store, p)).isPresent())
        .toList();
  }

  private static boolean goesOn(StoreDescriptor store, PartitionDescriptor changing) {
    return store.state() == StoreState.LIVE
        || (store.state() == StoreState.DROPPED && !changing.members().renewing().isEmpty());
  }

  /** Those in use or kept; not those to come. */
  private Stream<PartitionDescriptor> partitions(Collection<Long> ids) {
    return ids.stream().flatMap(id -> partition(id).stream());
  }

  /** As {@link #apply(CatalogChange, long, long, long)}, where no clock has gone back. */
  public CatalogTransition apply(CatalogChange change, long timeMillis) {
    return apply(change, timeMillis, timeMillis, timeMillis);
  }

  /**
   * What a change does to this image. Follows from the arguments alone.
   *
   * @param timeMillis the catalog's time, which never falls; milliseconds since the epoch
   * @param entryTimeMillis what the leader's clock said for this change. What is compared with a
   *     clock later goes by this: the ends of tokens, of a pause and of a grace period, and
   *     revocations
   * @param passedMillis the time that had surely passed then. A store is made at this, so none of
   *     its entries is older
   */
  public CatalogTransition apply(
      CatalogChange change, long timeMillis, long entryTimeMillis, long passedMillis) {
    CatalogEdit edit = new CatalogEdit(this);
    StoreChanges stores = new StoreChanges(edit);
    SplitChanges splits = new SplitChanges(edit);
    MergeChanges merges = new MergeChanges(edit);
    MoveChanges moves = new MoveChanges(edit);
    NodeChanges members = new NodeChanges(edit);
    CatalogOutcome outcome =
        switch (change.getChangeCase()) {
          case CREATE_STORE -> stores.create(change.getCreateStore(), passedMillis);
          case STORE_READY -> stores.ready(change.getStoreReady());
          case ALTER_STORE -> stores.alter(change.getAlterStore(), entryTimeMillis);
          case DROP_STORE -> stores.drop(change.getDropStore(), entryTimeMillis);
          case RECOVER_STORE -> stores.recover(change.getRecoverStore());
          case PURGE_STORE -> stores.purge(change.getPurgeStore());
          case FORGET_STORE -> stores.forget(change.getForgetStore());
          case BEGIN_RESTORE ->
              new RestoreChanges(edit, entryTimeMillis)
                  .begin(change.getBeginRestore(), passedMillis);
          case RENEW_RESTORE ->
              new RestoreChanges(edit, entryTimeMillis).renew(change.getRenewRestore());
          case END_RESTORE -> new RestoreChanges(edit, entryTimeMillis).end(change.getEndRestore());
          case BEGIN_SPLIT -> splits.begin(change.getBeginSplit(), timeMillis);
          case END_SPLIT -> splits.end(change.getEndSplit());
          case FORGET_PARTITION -> splits.forget(change.getForgetPartition());
          case BEGIN_MERGE -> merges.begin(change.getBeginMerge());
          case END_MERGE -> merges.end(change.getEndMerge());
          case GIVE_UP_MERGE -> merges.giveUp(change.getGiveUpMerge());
          case UNSEALED -> merges.unsealed(change.getUnsealed());
          case BEGIN_MOVE -> moves.begin(change.getBeginMove());
          case MOVE_STEP -> moves.step(change.getMoveStep());
          case COPY_DELETED -> moves.copyDeleted(change.getCopyDeleted());
          case LEAD_PARTITION -> moves.lead(change.getLeadPartition());
          case DRAIN_NODE -> members.drain(change.getDrainNode());
          case ADD_NODE -> members.add(change.getAddNode());
          case LABEL_NODE -> members.label(change.getLabelNode());
          case REMOVE_NODE -> members.remove(change.getRemoveNode());
          case FORGET_NODE -> members.forget(change.getForgetNode(), entryTimeMillis);
          case NEW_DISK -> new DiskChanges(edit).newDisk(change.getNewDisk());
          case COPY_RENEWED -> new DiskChanges(edit).renewed(change.getCopyRenewed());
          case BACKUP_MADE_MS -> members.backupMade(change.getBackupMadeMs());
          case BACKUP_MADE -> members.backupMade(change.getBackupMade());
          case HOME -> members.home(change.getHome());
          case BALANCE -> members.balance(change.getBalance());
          case PAUSE_BALANCE_MS ->
              members.pauseBalance(entryTimeMillis + change.getPauseBalanceMs());
          case END_BALANCE_PAUSE -> members.endBalancePause(change.getEndBalancePause());
          case ACCESS ->
              new AccessChanges(
                      edit, change.getAccess().getByEntryTime() ? entryTimeMillis : timeMillis)
                  .apply(change.getAccess());
          case ACTIVATE_VERSION ->
              new VersionChanges(edit).activate(change.getActivateVersion(), entryTimeMillis);
          case CONVERSATION_RESTORED ->
              stores.conversationRestored(change.getConversationRestored());
          case UNSAFE_RECOVERY -> new RecoveryChanges(edit, change.getUnsafeRecovery()).apply();
          case ERASURE -> new ErasureChanges(edit).apply(change.getErasure(), timeMillis);
          case CHANGE_NOT_SET -> throw new IllegalArgumentException("the change is empty");
        };
    ReplicaCounts.follow(edit);
    return edit.end(outcome);
  }

  /**
   * This image as it will be when others have taken the place of a partition that is being split or
   * merged; this one if none of that id is.
   */
  public CatalogImage withSuccessors(long partitionId) {
    CatalogEdit edit = new CatalogEdit(this);
    PartitionMerge merge = partition(partitionId).map(PartitionDescriptor::merge).orElse(null);
    CatalogOutcome ended =
        merge == null
            ? new SplitChanges(edit).end(partitionId)
            : new MergeChanges(edit).end(partitionId, merge.id());
    return ended.hasDone() ? edit.image() : this;
  }
}
