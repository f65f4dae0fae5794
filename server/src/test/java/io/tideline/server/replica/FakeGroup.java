package io.tideline.server.replica;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A group whose log is in the test's hands: proposals and read questions wait until it decides. */
public final class FakeGroup implements RaftGroup {

  record Proposed(Proposal proposal, long term) {}

  private final List<Proposed> proposed = new ArrayList<>();
  private final List<Consumer<@Nullable String>> questions = new ArrayList<>();
  volatile long appliedIndex;
  volatile long behindMillis;

  /** Flushes that were asked for, and the end of each. */
  public final AtomicInteger snapshots = new AtomicInteger();

  /** To whom the leadership was to go. */
  public final List<String> transfers = new CopyOnWriteArrayList<>();

  public volatile CompletableFuture<Void> flushed = CompletableFuture.completedFuture(null);

  @Override
  public synchronized void propose(Proposal proposal, byte[] payload, long term) {
    proposed.add(new Proposed(proposal, term));
    notifyAll();
  }

  synchronized List<Proposed> proposed() {
    return List.copyOf(proposed);
  }

  @Override
  public synchronized void readIndex(Consumer<@Nullable String> done) {
    questions.add(done);
  }

  @Override
  public void readIndexByLease(Consumer<@Nullable String> done) {
    readIndex(done);
  }

  @Override
  public boolean isAloneAndCurrent() {
    return false;
  }

  @Override
  public boolean isCurrentAtOnce(boolean byLease) {
    return false;
  }

  @Override
  public boolean isCurrentByShortLease() {
    return false;
  }

  @Override
  public long termIfCurrent() {
    return 0;
  }

  @Override
  public long behindMillisAtOnce() {
    return behindMillis();
  }

  @Override
  public long appliedIndex() {
    return appliedIndex;
  }

  @Override
  public long replayedEntries() {
    return 0;
  }

  @Override
  public long behindMillis() {
    return behindMillis;
  }

  @Override
  public boolean lacksCommittedEntries() {
    return false;
  }

  @Override
  public long stalledMillis() {
    return 0;
  }

  synchronized List<Consumer<@Nullable String>> questions() {
    return List.copyOf(questions);
  }

  @Override
  public CompletableFuture<Void> snapshot() {
    snapshots.incrementAndGet();
    return flushed;
  }

  @Override
  public void cutLogAtNextSnapshot() {}

  @Override
  public boolean isLogCutDue() {
    return false;
  }

  @Override
  public long logBytesHeldFrom(long index) {
    return 0;
  }

  @Override
  public boolean leads() {
    return true;
  }

  @Override
  public PartitionStatus.Role role() {
    return PartitionStatus.Role.LEADER;
  }

  @Override
  public Optional<String> leader() {
    return Optional.of("127.0.0.1:7421");
  }

  @Override
  public List<String> aliveMembers() {
    return List.of();
  }

  @Override
  public CompletableFuture<Void> transferLeader(Optional<String> member) {
    member.ifPresent(transfers::add);
    return CompletableFuture.failedFuture(new IOException("there is no other member"));
  }

  @Override
  public void elect(FirstElection election) {}

  @Override
  public Replacement replace(
      GroupMembers.@Nullable Name leaving, GroupMembers.@Nullable Name coming, boolean finish)
      throws IOException {
    throw new IOException("there is no other member");
  }

  @Override
  public boolean keeps(GroupMembers.Name leaving) {
    return true;
  }

  @Override
  public void abandon(GroupMembers.Name lost) {}

  @Override
  public boolean giveUp(GroupMembers.Name coming) {
    return true;
  }

  @Override
  public List<String> voters() {
    return List.of();
  }

  @Override
  public boolean isShared() {
    return false;
  }

  @Override
  public boolean align(
      List<GroupMembers.Name> members, Collection<String> voters, Runnable changes) {
    return true;
  }

  @Override
  public void close() {}
}
