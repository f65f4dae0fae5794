package io.tideline.server.raft.storage;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.GroupMeta;
import io.tideline.server.log.LogFullException;
import io.tideline.server.log.LogGroup;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Term and vote of one group, kept in the node's shared log. Durable when a setter returns true.
 *
 * <p>If the disk has no room for them, a setter returns false and the replica goes on: JRaft gives
 * no vote then, but it does go on in the new term. So no entry of that term may be taken until
 * {@link #isSaved} says so. Nothing waits for room here, for JRaft holds the node's lock. For the
 * same reason a setter gives up if the disk hangs: whoever asks who leads would hang, too. What it
 * gave up on may still become durable; that promises nothing, and nothing is saved before it is.
 *
 * <p>While the member rejoins its group, the vote on disk begins with {@link #REJOINING}; JRaft
 * does not see it.
 *
 * <p>Threading: safe for many threads.
 */
public final class GroupMetaStorage implements RaftMetaStorage {

  /** Before the vote of a member that has not caught up since it lost its disk. On disk. */
  static final String REJOINING = "rejoining ";

  /** Instead of a vote: the member may have been in the group, and has not asked the others yet. */
  static final String UNASKED = "unasked ";

  /** How often a write that takes long asks whether the disk hangs. */
  private static final long PATIENCE_MILLIS = 100;

  private final LogGroup group;
  private final BooleanSupplier isDiskHung;
  private final Consumer<Throwable> failed;

  /** Whether what is saved gets the mark. Guarded by this. */
  private boolean rejoining;

  /** The term JRaft is in, newer than the one on disk if there was no room for it. */
  private long term;

  /** Completes when the last write has ended, well or not. Guarded by this. */
  private CompletableFuture<Boolean> lastWrite = CompletableFuture.completedFuture(true);

  /**
   * @param isDiskHung whether the log has waited too long for its disk
   * @param failed told of an error that ends the replica
   */
  public GroupMetaStorage(LogGroup group, BooleanSupplier isDiskHung, Consumer<Throwable> failed) {
    this.group = group;
    this.isDiskHung = isDiskHung;
    this.failed = failed;
    this.rejoining = group.meta().vote().startsWith(REJOINING);
  }

  /** Of a group without a node: a newer term, in which no vote was given. The mark stays. */
  public static void raiseTerm(LogGroup group, long term) throws IOException {
    String vote = group.meta().vote();
    String mark = vote.startsWith(REJOINING) ? REJOINING : vote.equals(UNASKED) ? UNASKED : "";
    GroupLog.await(group.saveMeta(new GroupMeta(term, mark)));
  }

  /** Marks a group that the log does not know as one in which this member may have a past. */
  public static void expectPast(LogGroup group) throws IOException {
    GroupLog.await(group.saveMeta(new GroupMeta(0, UNASKED)));
  }

  /** Whether the group is marked so. */
  public boolean isUnasked() {
    return group.meta().vote().equals(UNASKED);
  }

  public synchronized boolean isRejoining() {
    return rejoining;
  }

  /**
   * Starts in a term in which the vote is spent, before there is a node.
   *
   * @param withholding whether the member is marked as one that rejoins
   */
  public synchronized void begin(long term, PeerId vote, boolean withholding) throws IOException {
    GroupLog.await(
        group.saveMeta(new GroupMeta(term, (withholding ? REJOINING : "") + encode(vote))));
    rejoining = withholding;
  }

  /**
   * Takes the mark away.
   *
   * @return false if the disk hangs; the member still rejoins then, and has to try again
   */
  public synchronized boolean endRejoining() throws IOException {
    if (!lastWrite.isDone() || !write(new GroupMeta(group.meta().term(), vote()))) {
      return false;
    }
    rejoining = false;
    return true;
  }

  private String vote() {
    String stored = group.meta().vote();
    if (stored.equals(UNASKED)) {
      return "";
    }
    return stored.startsWith(REJOINING) ? stored.substring(REJOINING.length()) : stored;
  }

  /** A node begins in the term on disk. */
  @Override
  public synchronized boolean init(RaftMetaStorageOptions options) {
    term = group.meta().term();
    return true;
  }

  @Override
  public synchronized void shutdown() {
    // The log belongs to the node. Whoever comes next must find in it all that was written here.
    // So this waits also for a disk that hangs.
    var _ = lastWrite.join();
  }

  /** Whether a term is durable; tries again to save the one JRaft is in. */
  public boolean isSaved(long ofTerm) {
    // Without the monitor, whose holder waits for the disk: the network thread asks this.
    return ofTerm <= group.meta().term() || saveAgain(ofTerm);
  }

  private synchronized boolean saveAgain(long ofTerm) {
    return ofTerm <= group.meta().term() || (ofTerm == term && save(term, ""));
  }

  @Override
  public synchronized boolean setTerm(long newTerm) {
    return save(newTerm, vote());
  }

  @Override
  public long getTerm() {
    return group.meta().term();
  }

  @Override
  public synchronized boolean setVotedFor(PeerId peer) {
    return save(term, encode(peer));
  }

  @Override
  public PeerId getVotedFor() {
    PeerId peer = new PeerId();
    String vote = vote();
    if (!vote.isEmpty() && !peer.parse(vote)) {
      throw new IllegalStateException(
          "group " + group.id() + " voted for \"" + vote + "\", which is not a member's name");
    }
    return peer;
  }

  @Override
  public synchronized boolean setTermAndVotedFor(long newTerm, PeerId peer) {
    return save(newTerm, encode(peer));
  }

  private boolean save(long newTerm, String vote) {
    term = newTerm;
    if (!lastWrite.isDone()) {
      return false;
    }
    GroupMeta meta = new GroupMeta(newTerm, rejoining ? REJOINING + vote : vote);
    if (meta.equals(group.meta())) {
      return true;
    }
    try {
      return write(meta);
    } catch (LogFullException e) {
      return false; // JRaft tells of it.
    } catch (IOException e) {
      failed.accept(e);
      return false;
    }
  }

  /** Returns whether it is durable; false if the disk hangs. The last write must have ended. */
  private boolean write(GroupMeta meta) throws IOException {
    CompletableFuture<Void> write = group.saveMeta(meta);
    lastWrite = write.handle((saved, error) -> true);
    while (!lastWrite
        .copy()
        .completeOnTimeout(false, PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
        .join()) {
      if (isDiskHung.getAsBoolean()) {
        return false; // If it fails after all, the log tells the node.
      }
    }
    GroupLog.await(write);
    return true;
  }

  private static String encode(PeerId peer) {
    return peer.isEmpty() ? "" : peer.toString();
  }
}
