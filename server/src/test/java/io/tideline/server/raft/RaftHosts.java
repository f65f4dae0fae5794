package io.tideline.server.raft;

import static org.awaitility.Awaitility.await;

import io.tideline.lsm.EngineState;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.server.FreePorts;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.GroupLogListener;
import io.tideline.server.log.GroupLogOptions;
import io.tideline.server.pacing.UnstoredEntries;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/** Several hosts of the same groups in this JVM, on loopback, each with a log of its own. */
final class RaftHosts implements AutoCloseable {

  /** The election timeout of a node in production. No pause of a busy machine is that long. */
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

  /** For tests that wait for an election timeout to pass. They must bear an extra election. */
  static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

  /** Longer than any test waits: a group that needs its election timeout fails the test. */
  static final Duration ENDLESS_TIMEOUT = Duration.ofMinutes(10);

  /** Of each host. */
  static final int UNSTORED_BYTES_MAX = 4 << 20;

  /** One host; closed by its owner or with all. */
  static final class Host {
    final InetSocketAddress address;
    final Path directory;
    final Map<Long, RaftGroup> groups = new HashMap<>();
    final Map<Long, FakeState> states = new HashMap<>();
    final UnstoredEntries unstored = new UnstoredEntries(UNSTORED_BYTES_MAX);
    final GroupLog log;
    final JRaftGroups transport;
    private boolean closed;

    /** That of its groups; JRaft's timers have their own. */
    volatile MonotonicClock clock = MonotonicClock.SYSTEM;

    /** How much longer this host's disk takes for each force. */
    volatile int forceMillis;

    /** Each force waits for it; closing completes it. */
    volatile CompletableFuture<Boolean> hang = CompletableFuture.completedFuture(true);

    Host(InetSocketAddress address, Path directory, Duration electionTimeout) throws Exception {
      this(address, directory, electionTimeout, false);
    }

    Host(InetSocketAddress address, Path directory, Duration electionTimeout, boolean leaseReads)
        throws Exception {
      this(
          address, directory, electionTimeout, leaseReads, RaftHosts::address, PeerTransport.PLAIN);
    }

    /**
     * @param addresses where this host looks for the others
     */
    Host(
        InetSocketAddress address,
        Path directory,
        Duration electionTimeout,
        boolean leaseReads,
        Function<String, Optional<String>> addresses,
        PeerTransport security)
        throws Exception {
      this.address = address;
      this.directory = directory;
      this.log =
          GroupLog.open(
              new SlowFiles(),
              directory,
              GroupLogOptions.DEFAULT.withSegmentBytes(4 << 20),
              new NoListener(),
              MonotonicClock.SYSTEM);
      this.transport =
          JRaftGroups.start(
              log,
              unstored,
              "cluster",
              RaftHosts.name(address),
              addresses,
              address,
              security,
              electionTimeout,
              leaseReads,
              MonotonicClock.ofNanos(() -> clock.nanos()));
    }

    void open(long group, List<String> members) throws IOException {
      open(group, members, true);
    }

    void open(long group, List<String> members, boolean isNew) throws IOException {
      FakeState state = new FakeState(EngineState.EMPTY);
      states.put(group, state);
      groups.put(
          group,
          transport.open(group, GroupMembers.first(transport.self(), members), isNew, state));
    }

    String name() {
      return transport.self();
    }

    void close() throws IOException {
      if (closed) {
        return;
      }
      closed = true;
      hang.complete(true);
      groups.values().parallelStream().forEach(RaftGroup::close);
      transport.close();
      log.close();
    }

    private final class SlowFiles extends DelegatingFileSystem {
      private final FileSystem disk = new RealFileSystem();

      @Override
      protected FileSystem delegate() {
        return disk;
      }

      @Override
      public StorageFile open(Path path, Mode mode) throws IOException {
        return new DelegatingFile(disk.open(path, mode)) {
          @Override
          public void force() throws IOException {
            hang.join();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(forceMillis));
            super.force();
          }
        };
      }
    }
  }

  final List<Host> hosts = new ArrayList<>();

  /** A node's id, from which every host knows where it is. */
  static String name(InetSocketAddress address) {
    return "port-" + address.getPort();
  }

  static Optional<String> address(String name) {
    return Optional.of(name.replace("port-", "127.0.0.1:"));
  }

  /** Hosts that serve groups 1 to {@code groups}, none of which need have a leader yet. */
  RaftHosts(Path directory, int count, int groups, Duration electionTimeout) throws Exception {
    this(directory, FreePorts.takeAddresses(count), List.of(), groups, electionTimeout);
  }

  /**
   * @param elsewhere members of the groups that are not in this JVM
   */
  RaftHosts(
      Path directory,
      List<InetSocketAddress> addresses,
      List<String> elsewhere,
      int groups,
      Duration electionTimeout)
      throws Exception {
    this(directory, addresses, elsewhere, groups, electionTimeout, false);
  }

  RaftHosts(
      Path directory,
      List<InetSocketAddress> addresses,
      List<String> elsewhere,
      int groups,
      Duration electionTimeout,
      boolean leaseReads)
      throws Exception {
    for (InetSocketAddress address : addresses) {
      hosts.add(
          new Host(
              address, directory.resolve("log-" + address.getPort()), electionTimeout, leaseReads));
    }
    List<String> members = new ArrayList<>(elsewhere);
    hosts.forEach(host -> members.add(host.name()));
    for (Host host : hosts) {
      for (long group = 1; group <= groups; group++) {
        host.open(group, members);
      }
    }
  }

  /** The host that leads a group and can be told to, waiting for one. */
  Host leader(long group, Duration atMost) {
    AtomicReference<Host> found = new AtomicReference<>();
    await("a leader of group " + group)
        .atMost(atMost)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20))
        .until(
            () -> {
              found.set(null);
              for (Host host : hosts) {
                if (!host.closed
                    && host.groups.get(group).role() == Role.LEADER
                    && host.states.get(group).term > 0) {
                  found.set(host);
                }
              }
              return found.get() != null;
            });
    return found.get();
  }

  /** Proposes to whoever leads until it is applied there; a refusal means to ask again. */
  long write(long group, String payload, Duration atMost) {
    long deadline = System.nanoTime() + atMost.toNanos();
    while (true) {
      Host leader = leader(group, atMost);
      try {
        return propose(leader, group, payload).get(5, TimeUnit.SECONDS);
      } catch (Exception e) {
        if (System.nanoTime() > deadline) {
          throw new AssertionError("group " + group + " took no write", e);
        }
      }
    }
  }

  /** Writes, and returns a host that does not lead once it has applied that. */
  Host followerThatHas(long group, String payload, Duration atMost) {
    write(group, payload, atMost);
    Host leader = leader(group, atMost);
    Host follower = hosts.stream().filter(host -> host != leader).findFirst().orElseThrow();
    await().atMost(atMost).until(() -> appliedSoon(follower, group).contains(payload));
    return follower;
  }

  static CompletableFuture<Long> propose(Host host, long group, String payload) {
    CompletableFuture<Long> done = new CompletableFuture<>();
    host.groups
        .get(group)
        .propose(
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
            host.states.get(group).term);
    return done;
  }

  /**
   * As {@link #applied}, for a test that waits for a follower. It also has the leader send a
   * heartbeat now, as JRaft's own read index does without a lease.
   */
  List<String> appliedSoon(Host host, long group) {
    announceCommits(group);
    return applied(host, group);
  }

  /** Has the leader of a group, if there is one, tell the others what is committed. */
  void announceCommits(long group) {
    for (Host host : hosts) {
      if (!host.closed && host.groups.get(group).leads()) {
        host.groups.get(group).readIndexByLease(_ -> {});
      }
    }
  }

  /** What a host has applied of a group, in order. */
  static List<String> applied(Host host, long group) {
    return List.copyOf(host.states.get(group).applied).stream()
        .map(entry -> new String(entry.payload(), StandardCharsets.UTF_8))
        .toList();
  }

  @Override
  public void close() throws IOException {
    for (Host host : hosts) {
      host.close();
    }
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
