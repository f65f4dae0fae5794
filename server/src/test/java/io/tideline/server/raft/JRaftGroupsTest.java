package io.tideline.server.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RaftError;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.server.FreePorts;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.GroupLogListener;
import io.tideline.server.log.GroupLogOptions;
import io.tideline.server.pacing.UnstoredEntries;
import io.tideline.server.raft.election.Rejoin;
import io.tideline.server.raft.storage.EngineSnapshotStorage;
import io.tideline.server.raft.storage.LogCut;
import io.tideline.server.raft.storage.Membership;
import io.tideline.server.raft.transport.GroupNames;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.replica.PartitionStatus.Role;
import io.tideline.server.replica.Proposal;
import io.tideline.server.replica.RaftGroup;
import io.tideline.server.replica.Refusal;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group of one on the shared log, against a state that only remembers. */
final class JRaftGroupsTest {

  private static final long PARTITION = 9;

  /** So many that some fall between a reader's question and its answer. */
  private static final int FLUSHES = 100;

  private static final long LOG_BYTES = 16 << 20;

  @TempDir Path directory;
  private InetSocketAddress address;
  private FileSystem logDisk = new RealFileSystem();
  private Duration electionTimeout = RaftHosts.DEFAULT_TIMEOUT;
  private GroupLog log;
  private JRaftGroups groups;
  private FakeState state = new FakeState(EngineState.EMPTY);
  private RaftGroup group;

  @BeforeEach
  void start() throws Exception {
    address = FreePorts.takeAddress();
    open();
  }

  @AfterEach
  void stop() throws Exception {
    group.close();
    groups.close();
    log.close();
  }

  private void open() throws Exception {
    log =
        GroupLog.open(
            logDisk,
            directory.resolve("log"),
            GroupLogOptions.DEFAULT.withSegmentBytes(1 << 20).withSoftLimitBytes(LOG_BYTES),
            new NoListener(),
            MonotonicClock.SYSTEM);
    groups = startGroups();
    group = groups.open(PARTITION, alone(), false, state);
    assertThat(state.leading.await(20, TimeUnit.SECONDS)).isTrue();
  }

  private JRaftGroups startGroups() throws Exception {
    return JRaftGroups.start(
        log,
        new UnstoredEntries(Long.MAX_VALUE),
        "cluster",
        RaftHosts.name(address),
        RaftHosts::address,
        address,
        PeerTransport.PLAIN,
        electionTimeout,
        false,
        MonotonicClock.SYSTEM);
  }

  private GroupMembers alone() {
    return GroupMembers.first(groups.self(), List.of(groups.self()));
  }

  private void restart(EngineState durable) throws Exception {
    stop();
    state = new FakeState(durable);
    open();
  }

  @Test
  void aGroupOfOneLeadsWithoutWaitingForAnElectionTimeout() throws Exception {
    electionTimeout = RaftHosts.ENDLESS_TIMEOUT;
    restart(EngineState.EMPTY);
    assertThat(group.role()).isEqualTo(Role.LEADER);
  }

  /** As when other groups apply a long log: its own vote takes longer than an election may. */
  @Tag("slow")
  @RepeatedTest(5)
  void aGroupOfOneStartsThoughOthersKeepAllProcessorsBusy() throws Exception {
    propose("kept").get(10, TimeUnit.SECONDS);
    electionTimeout = Duration.ofMillis(100);
    restart(EngineState.EMPTY);
    group.close();
    state = new FakeState(EngineState.EMPTY);
    AtomicBoolean isStarting = new AtomicBoolean(true);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
        threads.execute(() -> workInLongTurns(isStarting));
      }
      try {
        group = groups.open(PARTITION, alone(), false, state);
      } finally {
        isStarting.set(false);
      }
    }

    assertThat(state.leading.await(20, TimeUnit.SECONDS)).isTrue();
    assertThat(state.applied).extracting(a -> text(a.payload())).containsExactly("kept");
  }

  private void workInLongTurns(AtomicBoolean goesOn) {
    while (goesOn.get()) {
      long end = System.nanoTime() + electionTimeout.multipliedBy(3).toNanos();
      while (System.nanoTime() - end < 0) {
        Thread.onSpinWait();
      }
      LockSupport.parkNanos(1);
    }
  }

  @Test
  void proposalsAreAppliedInOrderWithRisingPositions() throws Exception {
    for (int i = 0; i < 100; i++) {
      var _ = propose("entry " + i);
    }
    propose("last").get(10, TimeUnit.SECONDS);
    assertThat(state.applied).hasSize(101);
    for (int i = 0; i < 100; i++) {
      assertThat(text(state.applied.get(i).payload())).isEqualTo("entry " + i);
      assertThat(state.applied.get(i + 1).position().index())
          .isEqualTo(state.applied.get(i).position().index() + 1);
    }
  }

  @Test
  void aRestartAppliesWhatIsNotDurableAndNothingElse() throws Exception {
    propose("durable").get(10, TimeUnit.SECONDS);
    group.snapshot().get(10, TimeUnit.SECONDS);
    EngineState durable = state.durable;
    propose("lost from memory").get(10, TimeUnit.SECONDS);
    restart(durable);
    assertThat(state.applied).hasSize(1);
    assertThat(text(state.applied.getFirst().payload())).isEqualTo("lost from memory");
    assertThat(state.applied.getFirst().position().index())
        .isGreaterThan(durable.position().index());
  }

  @Test
  void aRestartWithAnEmptyStateAppliesTheWholeLog() throws Exception {
    propose("first").get(10, TimeUnit.SECONDS);
    propose("second").get(10, TimeUnit.SECONDS);
    restart(EngineState.EMPTY);
    assertThat(state.applied).extracting(a -> text(a.payload())).containsExactly("first", "second");
  }

  @Test
  void repeatedRestartsKeepWorkingAndRaiseTheTerm() throws Exception {
    long lastTerm = state.term;
    EngineState durable = EngineState.EMPTY;
    for (int round = 0; round < 4; round++) {
      long index = propose("round " + round).get(10, TimeUnit.SECONDS);
      if (round % 2 == 1) {
        cutLog(index);
        cutLog(index);
        durable = state.durable;
      }
      restart(durable);
      assertThat(state.term).isGreaterThan(lastTerm);
      lastTerm = state.term;
    }
    assertThat(state.failures).isEmpty();
  }

  /** A flush moves where JRaft says the members were decided, though nobody changed them. */
  @Test
  void readsAreAnsweredWhileTheStateIsFlushed() throws Exception {
    AtomicBoolean flushing = new AtomicBoolean(true);
    Queue<String> problems = new ConcurrentLinkedQueue<>();
    Thread reader =
        Thread.ofVirtual()
            .start(
                () -> {
                  while (flushing.get()) {
                    CompletableFuture<Void> answered = new CompletableFuture<>();
                    group.readIndex(
                        problem -> {
                          if (problem != null) {
                            problems.add(problem);
                          }
                          answered.complete(null);
                        });
                    answered.join();
                  }
                });
    for (int round = 0; round < FLUSHES; round++) {
      propose("entry " + round).get(10, TimeUnit.SECONDS);
      group.snapshot().get(10, TimeUnit.SECONDS);
    }
    flushing.set(false);
    reader.join();
    assertThat(problems).isEmpty();
  }

  @Test
  void aFullMemtableIsFlushedAtThatVeryEntry() throws Exception {
    propose("one").get(10, TimeUnit.SECONDS);
    state.flushAfter = "two";
    long index = propose("two").get(10, TimeUnit.SECONDS);
    await().until(() -> !state.flushes.isEmpty());
    assertThat(state.flushes.getFirst().index()).isEqualTo(index);
  }

  @Test
  void theLogIsCutUpToTheCutBeforeAndThenWhole() throws Exception {
    long first = propose("one").get(10, TimeUnit.SECONDS);
    cutLog(first);
    long second = propose("two").get(10, TimeUnit.SECONDS);
    group.snapshot().get(10, TimeUnit.SECONDS);
    assertThat(log.group(PARTITION).firstIndex()).isEqualTo(1);
    cutLog(second);
    awaitFirstIndex(first + 1);
    cutLog(second);
    awaitFirstIndex(second + 1);
    assertThat(state.flushes).extracting(LogPosition::index).contains(first, second);
  }

  /** However often it is flushed: a member that was away goes on with the log. */
  @Tag("slow")
  @Test
  void theLogKeepsWhatItHasRoomFor() throws Exception {
    String payload = "v".repeat(64 << 10);
    for (int i = 0; i < 4 * LOG_BYTES / payload.length(); i++) {
      propose(payload).get(10, TimeUnit.SECONDS);
      if (i % 10 == 0) {
        group.snapshot().get(10, TimeUnit.SECONDS);
      }
      if (i * (long) payload.length() > LOG_BYTES) {
        assertThat(group.logBytesHeldFrom(1)).isBetween(LOG_BYTES / 4, LOG_BYTES);
      }
    }
    assertThat(log.stats().logBytes()).isLessThanOrEqualTo(LOG_BYTES);
    log.setDiskShort(true);
    for (int i = 0; i < 2; i++) {
      propose(payload).get(10, TimeUnit.SECONDS);
      group.snapshot().get(10, TimeUnit.SECONDS);
    }
    await()
        .untilAsserted(
            () -> assertThat(group.logBytesHeldFrom(1)).isLessThanOrEqualTo(LOG_BYTES / 4));
  }

  /** JRaft has nothing to cut before it has counted the entry, shortly after it was applied. */
  private void cutLog(long applied) throws Exception {
    await().until(() -> group.appliedIndex() >= applied);
    group.cutLogAtNextSnapshot();
    group.snapshot().get(10, TimeUnit.SECONDS);
  }

  private void awaitFirstIndex(long index) {
    await().untilAsserted(() -> assertThat(log.group(PARTITION).firstIndex()).isEqualTo(index));
  }

  /** The log may have a disk of its own. Then only truncating it makes room. */
  @Test
  void entriesThatWaitForSpaceDoNotKeepTheLogFromBeingCut() throws Exception {
    CrashFileSystem small = new CrashFileSystem(CrashFileSystem.Order.ORDERED);
    small.createDirectories(directory);
    logDisk = small;
    restart(EngineState.EMPTY);
    String large = "x".repeat(300_000);
    for (int i = 0; i < 6; i++) {
      propose(large).get(10, TimeUnit.SECONDS);
    }
    small.setCapacityBytes(small.usedBytes());
    List<CompletableFuture<Long>> written = new ArrayList<>();
    BooleanSupplier waits = () -> ((JRaftGroup) group).facts().waits();
    while (!waits.getAsBoolean()) {
      CompletableFuture<Long> last = propose(large);
      written.add(last);
      await().until(() -> last.isDone() || waits.getAsBoolean());
    }
    for (int i = 0; i < 5; i++) {
      written.add(propose("y".repeat(20_000))); // These are written together: there must be room.
    }
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              group.snapshot().get(20, TimeUnit.SECONDS);
              return written.stream().allMatch(CompletableFuture::isDone);
            });
    assertThat(written).noneMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(state.failures).isEmpty();
    small.setCapacityBytes(1L << 30);
    restart(state.durable);
    propose("next").get(10, TimeUnit.SECONDS);
    assertThat(state.applied).extracting(a -> text(a.payload())).endsWith("next");
  }

  /** On a disk that is full or gone it would never end, and the node would not stop. */
  @Test
  void noFlushBeginsOnceTheGroupEnds() {
    FakeState ending = new FakeState(new EngineState(new LogPosition(1, 1), new byte[0], 0, 0));
    GroupStateMachine machine =
        new GroupStateMachine(
            PARTITION,
            ending,
            index -> null,
            log.group(PARTITION),
            new LogCut(log, log.group(PARTITION)),
            new UnstoredEntries(0).join(() -> 0));
    List<Status> ended = new ArrayList<>();

    machine.abandonFlush();
    machine.onSnapshotSave(new EngineSnapshotStorage.FlushWriter(), ended::add);

    assertThat(ended).extracting(Status::getRaftError).containsExactly(RaftError.ECANCELED);
    assertThat(ending.flushes).isEmpty();
  }

  @Test
  void theStoredMembershipIsThisNode() throws Exception {
    propose("one").get(10, TimeUnit.SECONDS);
    group.snapshot().get(10, TimeUnit.SECONDS);
    Membership membership = Membership.decode(state.durable.configuration());
    assertThat(membership.peers()).containsExactly(Membership.first(groups.self()));
    assertThat(membership.oldPeers()).isEmpty();
  }

  @Test
  void readIndexAnswersAfterWhatWasAcknowledged() throws Exception {
    propose("one").get(10, TimeUnit.SECONDS);
    CompletableFuture<String> answer = new CompletableFuture<>();
    group.readIndex(problem -> answer.complete(problem == null ? "ok" : problem));
    assertThat(answer.get(10, TimeUnit.SECONDS)).isEqualTo("ok");
  }

  @Test
  void anOnlyMemberNeedsNoReadIndexUnlessItHasYetToApplySomething() throws Exception {
    await().until(group::isAloneAndCurrent);
    state.mayApply = new CompletableFuture<>();
    CompletableFuture<Long> applied = propose("one");
    try {
      await().until(() -> state.applier != null);
      assertThat(group.isAloneAndCurrent()).isFalse();
      // Nobody knows of that entry yet, so a read from memory may come before it.
      await().until(() -> group.isCurrentAtOnce(false));
    } finally {
      state.mayApply.complete(null);
    }
    applied.get(10, TimeUnit.SECONDS);
    await().until(group::isAloneAndCurrent);
  }

  @Test
  void aFailingStateStopsTheGroupAndTheProposerHearsThatTheOutcomeIsUnknown() throws Exception {
    state.failApply = new IllegalStateException("broken on purpose");
    CompletableFuture<Long> proposal = propose("one");
    assertThatThrownBy(() -> proposal.get(10, TimeUnit.SECONDS)).hasMessageContaining("unknown");
    await().until(() -> group.role() == Role.FAILED);
    assertThat(state.failures).isNotEmpty();
  }

  @Test
  void aPortInUseIsToldAtStart() {
    assertThatThrownBy(this::startGroups)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("127.0.0.1:" + address.getPort());
  }

  @Test
  void aDestroyedGroupStartsFromNothing() throws Exception {
    propose("one").get(10, TimeUnit.SECONDS);
    group.close();
    groups.destroy(PARTITION);
    state = new FakeState(EngineState.EMPTY);
    group = groups.open(PARTITION, alone(), false, state);
    assertThat(state.leading.await(20, TimeUnit.SECONDS)).isTrue();
    assertThat(state.applied).isEmpty();
    assertThat(state.term).isEqualTo(1);
  }

  /** As after a crash between the engine's taking over a snapshot and the log's reset. */
  @Test
  void aStateAheadOfTheLogIsWhereTheLogGoesOn() throws Exception {
    propose("replaced by the snapshot").get(10, TimeUnit.SECONDS);
    EngineState installed = installed(1_000, state.term);
    restart(installed);
    assertThat(state.applied).isEmpty();
    assertThat(log.group(PARTITION).firstIndex()).isEqualTo(1_001);
    assertThat(propose("next").get(10, TimeUnit.SECONDS)).isGreaterThan(1_000);
    restart(installed);
    assertThat(state.applied).extracting(a -> text(a.payload())).containsExactly("next");
    assertThat(state.failures).isEmpty();
  }

  /** The log has an entry there, but of another leader: nothing of it may follow the snapshot. */
  @Test
  void aLogThatDisagreesWithTheInstalledStateIsReset() throws Exception {
    for (int i = 0; i < 20; i++) {
      propose("never committed elsewhere " + i).get(10, TimeUnit.SECONDS);
    }
    long oldTerm = state.term;
    restart(EngineState.EMPTY);
    assertThat(state.term).isGreaterThan(oldTerm);
    restart(installed(10, oldTerm + 1));
    assertThat(state.applied).isEmpty();
    assertThat(log.group(PARTITION).firstIndex()).isEqualTo(11);
    assertThat(propose("next").get(10, TimeUnit.SECONDS)).isLessThan(20);
  }

  /** As after a crash right after the reset: the log is empty and does not begin at 1. */
  @Test
  void aLogThatWasResetAndHasNoEntryYetStarts() throws Exception {
    propose("replaced by the snapshot").get(10, TimeUnit.SECONDS);
    EngineState installed = installed(1_000, state.term);
    group.close();
    GroupLog.await(log.group(PARTITION).reset(1_001));
    group = groups.open(PARTITION, alone(), false, new FakeState(installed));
    restart(installed);
    assertThat(state.applied).isEmpty();
    assertThat(propose("next").get(10, TimeUnit.SECONDS)).isGreaterThan(1_000);
  }

  @Test
  void aClosedGroupIsForgottenAndAQuestionDoesNotBringItBackOnceItIsDestroyed() throws Exception {
    propose("entry").get(10, TimeUnit.SECONDS);
    String id = new GroupNames("cluster").of(PARTITION);
    long last = log.group(PARTITION).lastIndex();
    assertThat(groups.openGroups().answer(id, last - 1).endsThere()).isFalse();
    group.close();
    assertThat(groups.openGroups().answer(id, last - 1).endsThere()).as("in the log").isFalse();
    GroupLog.await(log.group(PARTITION).truncateSuffix(last - 1));
    assertThat(groups.openGroups().answer(id, last - 1).endsThere())
        .as("its log answers, not the node it had")
        .isTrue();
    groups.destroy(PARTITION);
    assertThat(groups.openGroups().answer(id, 0)).isEqualTo(new Rejoin.Answer(0, true));
    assertThat(log.existing(PARTITION)).isEmpty();
  }

  private EngineState installed(long index, long term) throws IOException {
    Membership membership =
        new Membership(List.of(Membership.first(groups.self())), List.of(), List.of(), List.of());
    return new EngineState(new LogPosition(index, term), membership.encode(), 0, 0);
  }

  private CompletableFuture<Long> propose(String payload) {
    CompletableFuture<Long> done = new CompletableFuture<>();
    group.propose(
        new Proposal() {
          @Override
          public CommandBatch batch() {
            return new CommandBatch(1, List.of(new Command.AdvanceTime()));
          }

          @Override
          public void applied(long index, List<CommandResult> results) {
            done.complete(index);
          }

          @Override
          public void refused(Refusal refusal) {
            done.completeExceptionally(new IOException("refused: " + refusal));
          }

          @Override
          public void unknown(String why) {
            done.completeExceptionally(new IOException("unknown: " + why));
          }
        },
        payload.getBytes(StandardCharsets.UTF_8),
        state.term);
    return done;
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private static final class NoListener implements GroupLogListener {
    @Override
    public void failed(Throwable cause) {
      throw new AssertionError(cause);
    }

    @Override
    public void pinned(List<Long> pinned, long segment, long logBytes) {}

    @Override
    public void spaceLow(boolean low) {}
  }
}
