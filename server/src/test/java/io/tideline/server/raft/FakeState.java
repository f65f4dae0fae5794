package io.tideline.server.raft;

import io.tideline.lsm.EngineState;
import io.tideline.lsm.LogPosition;
import io.tideline.server.replica.Proposal;
import io.tideline.server.replica.ReplicatedState;
import io.tideline.server.transfer.ArrivedSnapshot;
import io.tideline.server.transfer.SnapshotFetch;
import io.tideline.server.transfer.SnapshotOffer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A state that remembers what it was told; "durable" is whatever its owner says. */
final class FakeState implements ReplicatedState {

  record Applied(LogPosition position, byte[] payload) {}

  final List<Applied> applied = Collections.synchronizedList(new ArrayList<>());
  final List<Throwable> failures = Collections.synchronizedList(new ArrayList<>());
  final List<LogPosition> flushes = Collections.synchronizedList(new ArrayList<>());
  final CountDownLatch leading = new CountDownLatch(1);
  volatile boolean awaitsCommits = true;

  volatile EngineState durable;
  volatile boolean hasRoom = true;

  /** A flush is advised once the entry with this payload is applied. */
  volatile String flushAfter = "";

  /** Entries are applied once this is complete. */
  volatile CompletableFuture<Void> mayApply = CompletableFuture.completedFuture(null);

  volatile long term;
  volatile @Nullable Thread applier;
  volatile byte[] membership = {};
  volatile @Nullable RuntimeException failApply;

  volatile Function<String, SnapshotFetch> fetch =
      uri -> {
        throw new AssertionError("nobody offers a snapshot: " + uri);
      };

  FakeState(EngineState durable) {
    this.durable = durable;
    this.membership = durable.configuration();
  }

  @Override
  public boolean awaitsCommits(boolean leads) {
    return awaitsCommits;
  }

  @Override
  public Path directory() {
    return Path.of("fake");
  }

  @Override
  public EngineState durableState() {
    return durable;
  }

  @Override
  public void apply(
      LogPosition position,
      byte[] payload,
      byte @Nullable [] configuration,
      @Nullable Proposal proposal) {
    RuntimeException failure = failApply;
    if (failure != null) {
      throw failure;
    }
    if (configuration != null) {
      membership = configuration;
    }
    applier = Thread.currentThread();
    mayApply.join();
    applied.add(new Applied(position, payload));
    if (proposal != null) {
      proposal.applied(position.index(), List.of());
    }
  }

  @Override
  public boolean hasRoom() {
    return hasRoom;
  }

  @Override
  public boolean flushAdvised() {
    return !applied.isEmpty()
        && flushAfter.equals(new String(applied.getLast().payload(), StandardCharsets.UTF_8));
  }

  @Override
  public CompletableFuture<EngineState> flush(LogPosition position, byte[] configuration) {
    flushAfter = "";
    flushes.add(position);
    membership = configuration;
    durable = new EngineState(position, membership, 0, 0);
    return CompletableFuture.completedFuture(durable);
  }

  @Override
  public SnapshotOffer offerSnapshot() throws IOException {
    throw new IOException("there are no files");
  }

  @Override
  public SnapshotFetch fetchSnapshot(String uri) {
    return fetch.apply(uri);
  }

  @Override
  public EngineState install(ArrivedSnapshot snapshot) {
    throw new AssertionError("no snapshot was fetched");
  }

  @Override
  public void leaderStarted(long newTerm) {
    term = newTerm;
    leading.countDown();
  }

  @Override
  public void followingStarted() {}

  @Override
  public void followingStopped() {}

  @Override
  public void leaderStopped() {
    term = 0;
  }

  @Override
  public void failed(Throwable cause) {
    failures.add(cause);
  }
}
