package io.tideline.server.transfer;

import static io.tideline.server.transfer.TransferFixture.LIMITS;
import static io.tideline.server.transfer.TransferFixture.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Ticker;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusException;
import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Damage;
import io.tideline.lsm.EngineSnapshot;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.RangeHash;
import io.tideline.lsm.fs.ColdLinks;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.lsm.testing.FaultFileSystem;
import io.tideline.lsm.testing.FaultRule;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Snapshots between two nodes over a real port: whole, cut off, damaged, on failing disks. */
class SnapshotTransferTest {

  private static final int RUNS = 8;

  @TempDir Path directory;
  private TransferFixture fixture;
  private Path root;
  private Path engine;

  @BeforeEach
  void start() throws Exception {
    fixture = new TransferFixture(directory, LIMITS);
    for (int i = 0; i < RUNS; i++) {
      fixture.writeRun();
    }
    root = directory.resolve("receiver");
    engine = root.resolve("7");
  }

  @AfterEach
  void stop() throws Exception {
    fixture.close();
  }

  @Test
  void anEmptyReplicaGetsTheContentAndThePositionItWasPromised() throws Exception {
    RangeHash sent = fixture.engine.rangeHash(KeyRange.ALL);
    try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine);
        SnapshotTransfers receiver = fixture.receiver(fixture.files, root)) {
      ArrivedSnapshot arrived = arrived(receiver.fetch(PARTITION, offer.uri(), engine));
      assertThat(arrived.state().position()).isEqualTo(offer.state().position());
      assertThat(arrived.state().configuration()).isEqualTo(offer.state().configuration());
      assertThat(arrived.install()).isEqualTo(fixture.engine.durableState());
      assertThat(receiver.receivedBytes()).isEqualTo(fixture.sender.sentBytes());
    }
    RangeHash received = fixture.hash(engine);
    assertThat(received.sameContent(sent)).isTrue();
    assertThat(received.state()).isEqualTo(sent.state());
    assertThat(Files.exists(root.resolve("t/in/7"))).isFalse();
  }

  @Test
  @Timeout(60)
  void aCopyEndsAlsoForLackOfMemory() throws Exception {
    FileSystem withoutBuffers =
        new DelegatingFileSystem() {
          @Override
          protected FileSystem delegate() {
            return fixture.files;
          }

          @Override
          public long usableBytes(Path path) {
            throw new OutOfMemoryError("planted: no direct buffer");
          }
        };
    try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine);
        SnapshotTransfers receiver = fixture.receiver(withoutBuffers, root)) {
      assertThat(receiver.fetch(PARTITION, offer.uri(), engine).join())
          .isInstanceOfSatisfying(
              FetchResult.Refused.class, refused -> assertThat(refused.why()).contains("planted"));
    }
  }

  @Test
  void aCopyFromWhatIsNoAddressIsRefusedAndHoldsNothing() throws Exception {
    try (SnapshotTransfers receiver =
        new SnapshotTransfers(fixture.files, root.resolve("t"), "localhost:1", _ -> true, LIMITS)) {
      for (int i = 0; i <= LIMITS.fetchesMax(); i++) {
        assertThat(receiver.fetch(PARTITION, "tideline://localhost:99999/7/0", engine).join())
            .isInstanceOfSatisfying(
                FetchResult.Refused.class,
                refused -> assertThat(refused.why()).startsWith("no connection"));
      }
    }
  }

  @Test
  void whatAnEarlierAttemptBroughtIsNotSentAgainWhereverItWasCutOff() throws Exception {
    try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
      List<EngineSnapshot.FileInfo> files = offeredFiles();
      long all = files.stream().mapToLong(EngineSnapshot.FileInfo::size).sum();
      long allChunks = chunksOf(files);
      for (long cut = 1; cut <= allChunks; cut += 3) {
        Path place = directory.resolve("cut" + cut);
        try (SnapshotTransfers receiver = fixture.receiver(fixture.files, place)) {
          fixture.breakAt = fixture.chunks.get() + cut;
          FetchResult result = receiver.fetch(PARTITION, offer.uri(), place.resolve("7")).join();
          assertThat(result).isInstanceOf(FetchResult.Refused.class);
          assertThat(((FetchResult.Refused) result).why()).contains("withdrawn by the test");
        }
        fixture.breakAt = Long.MAX_VALUE;
        assertThat(Files.exists(place.resolve("7"))).isFalse();
        long kept = bytesKept(place.resolve("t/in/7"), files);
        // A new process: what it finds on its disk counts.
        try (SnapshotTransfers receiver = fixture.receiver(fixture.files, place)) {
          ArrivedSnapshot arrived =
              arrived(receiver.fetch(PARTITION, offer.uri(), place.resolve("7")));
          assertThat(receiver.receivedBytes()).as("cut at chunk %d", cut).isEqualTo(all - kept);
          arrived.install();
        }
      }
    }
  }

  @Test
  void tablesThatTheReplicaHasAreNotSent() throws Exception {
    try (SnapshotTransfers receiver = fixture.receiver(fixture.files, root)) {
      try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
        arrived(receiver.fetch(PARTITION, offer.uri(), engine)).install();
      }
      long before = fixture.sender.sentBytes();
      fixture.writeRun();
      try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
        arrived(receiver.fetch(PARTITION, offer.uri(), engine)).install();
      }
      List<EngineSnapshot.FileInfo> files = snapshotFiles();
      long newest = files.get(files.size() - 2).size();
      long manifest = files.getLast().size();
      assertThat(files.stream().mapToLong(EngineSnapshot.FileInfo::size).max().orElseThrow())
          .isLessThan(newest * 2);
      assertThat(fixture.sender.sentBytes() - before).isLessThanOrEqualTo(2 * newest + manifest);
    }
    assertThat(fixture.hash(engine).rows()).isEqualTo(fixture.rows());
  }

  /** While gigabytes are read, the leader's log goes on without the member. */
  @Test
  void tablesOfTheLastSnapshotAreNotReadAgainButForARepair() throws Exception {
    AtomicLong tablesRead = new AtomicLong();
    FileSystem disk =
        new DelegatingFileSystem() {
          @Override
          protected FileSystem delegate() {
            return fixture.files;
          }

          @Override
          public StorageFile open(Path path, Mode mode) throws IOException {
            if (mode == Mode.READ && path.toString().matches(".*/t/in/.*\\.sst")) {
              tablesRead.incrementAndGet();
            }
            return delegate().open(path, mode);
          }
        };
    try (SnapshotTransfers receiver = fixture.receiver(disk, root)) {
      for (int round = 0; round < 3; round++) {
        fixture.writeRun();
        try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
          arrived(receiver.fetch(PARTITION, offer.uri(), engine)).install();
        }
        assertThat(tablesRead).hasValue(0);
      }
      try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
        arrived(receiver.fetchForRepair(PARTITION, offer.uri(), engine)).install();
      }
      assertThat(tablesRead).hasValueGreaterThan(RUNS);
    }
    assertThat(fixture.hash(engine).rows()).isEqualTo(fixture.rows());
  }

  @Test
  void whatWaitsToBeInstalledIsNotTouchedByAFetchForARepair() throws Exception {
    try (SnapshotTransfers receiver = fixture.receiver(fixture.files, root)) {
      ArrivedSnapshot waiting;
      try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
        waiting = arrived(receiver.fetch(PARTITION, offer.uri(), engine));
      }
      fixture.writeRun();
      fixture.engine.compactAll().get();
      ArrivedSnapshot newer;
      try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
        newer = arrived(receiver.fetchForRepair(PARTITION, offer.uri(), engine));
      }
      waiting.requireUsable();
      assertThat(waiting.install().position().index()).isEqualTo(RUNS);
      assertThat(fixture.hash(engine).rows()).isLessThan(fixture.rows());
      newer.requireUsable();
      newer.install();
      assertThat(fixture.hash(engine).rows()).isEqualTo(fixture.rows());
    }
  }

  @Test
  void aSnapshotWhoseFilesAreGoneOrOthersIsNotUsable() throws Exception {
    try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine);
        SnapshotTransfers receiver = fixture.receiver(fixture.files, root)) {
      ArrivedSnapshot arrived = arrived(receiver.fetch(PARTITION, offer.uri(), engine));
      Path table = root.resolve("t/in/7").resolve(offeredFiles().getFirst().name());
      Files.write(table, new byte[] {1}, StandardOpenOption.APPEND);
      assertThatThrownBy(arrived::requireUsable)
          .isInstanceOf(UnusableSnapshotException.class)
          .hasMessageContaining(table.toString());
      receiver.discard(PARTITION);
      assertThatThrownBy(arrived::requireUsable).isInstanceOf(UnusableSnapshotException.class);
    }
  }

  @Test
  void theSenderMayFlushAndCompactWhileItIsRead() throws Exception {
    RangeHash sent = fixture.engine.rangeHash(KeyRange.ALL);
    try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine);
        SnapshotTransfers receiver = fixture.receiver(fixture.files, root)) {
      fixture.chunkChange =
          n -> {
            if (n == 3) {
              try {
                fixture.writeRun();
                fixture.engine.compactAll().get();
              } catch (Exception e) {
                throw new IllegalStateException(e);
              }
            }
            return null;
          };
      arrived(receiver.fetch(PARTITION, offer.uri(), engine)).install();
    }
    assertThat(fixture.engine.durableState().position().index()).isGreaterThan(RUNS);
    RangeHash received = fixture.hash(engine);
    assertThat(received.sameContent(sent)).isTrue();
    assertThat(received.state().position().index()).isEqualTo(RUNS);
  }

  @Test
  void aChunkDamagedOnTheWayIsAskedForAgain() throws Exception {
    RangeHash sent = fixture.engine.rangeHash(KeyRange.ALL);
    try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine);
        SnapshotTransfers receiver = fixture.receiver(fixture.files, root)) {
      fixture.chunkChange =
          n -> n == 2 ? c -> c.toBuilder().setData(flip(c.getData())).build() : null;
      arrived(receiver.fetch(PARTITION, offer.uri(), engine)).install();
    }
    assertThat(fixture.hash(engine).sameContent(sent)).isTrue();
  }

  @Test
  void aFileDamagedOnTheSendersDiskIsNeverInstalled() throws Exception {
    try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine);
        SnapshotTransfers receiver = fixture.receiver(fixture.files, root)) {
      // The checksum of the chunk is that of what the disk gave.
      fixture.chunkChange =
          n ->
              n == 2
                  ? c -> {
                    ByteString flipped = flip(c.getData());
                    java.util.zip.CRC32C crc = new java.util.zip.CRC32C();
                    crc.update(flipped.asReadOnlyByteBuffer());
                    return c.toBuilder().setData(flipped).setCrc32C((int) crc.getValue()).build();
                  }
                  : null;
      FetchResult result = receiver.fetch(PARTITION, offer.uri(), engine).join();
      assertThat(result).isInstanceOf(FetchResult.Refused.class);
      assertThat(Files.exists(engine)).isFalse();
      fixture.chunkChange = n -> null;
      arrived(receiver.fetch(PARTITION, offer.uri(), engine)).install();
    }
    assertThat(fixture.hash(engine).rows()).isEqualTo(fixture.rows());
  }

  /** What is wrong with a table. */
  enum Harm {
    FLIPPED,
    SHORTENED,
    LOST_WITH_HDD,
    UNREADABLE
  }

  /** Else it would offer the same table for ever. */
  @ParameterizedTest
  @EnumSource(Harm.class)
  void theSenderLearnsOfDamageInWhatItSends(Harm harm) throws Exception {
    FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), 1);
    Path own = directory.resolve("own");
    try (TransferFixture node = new TransferFixture(own, LIMITS, disk)) {
      node.writeRun();
      EngineSnapshot.FileInfo file =
          EngineSnapshot.read(node.files, own.resolve("sender/7")).files().getFirst();
      Path table = own.resolve("sender/7").resolve(file.name());
      ByteString bytes = ByteString.copyFrom(Files.readAllBytes(table));
      switch (harm) {
        case FLIPPED -> Files.write(table, flip(bytes).toByteArray());
        case SHORTENED -> Files.write(table, bytes.substring(0, bytes.size() / 2).toByteArray());
        case LOST_WITH_HDD -> {
          Files.delete(table);
          Files.createSymbolicLink(
              table, directory.resolve(ColdLinks.POOL).resolve(ColdLinks.newId()));
        }
        case UNREADABLE ->
            disk.arm(
                FaultRule.always(
                    FaultRule.Fault.IO_ERROR,
                    EnumSet.of(FaultRule.Operation.READ),
                    path -> path.endsWith(file.name())));
      }
      // As a leader does, until its engine makes no more snapshots.
      await()
          .atMost(1, TimeUnit.MINUTES)
          .pollInterval(10, TimeUnit.MILLISECONDS)
          .until(
              () -> {
                try (SnapshotOffer offer = node.sender.offer(PARTITION, node.engine);
                    SnapshotSource source =
                        new SnapshotSource(
                            PeerTransport.PLAIN,
                            SnapshotUri.parse(offer.uri()).orElseThrow(),
                            10_000)) {
                  assertRefused(
                      harm == Harm.FLIPPED
                          ? Status.Code.FAILED_PRECONDITION
                          : Status.Code.DATA_LOSS,
                      () -> source.read(file.name(), 0, bytes.size()));
                  return false;
                } catch (CorruptionException known) {
                  return true;
                }
              });
      assertThat(node.engine.damage()).extracting(Damage::file).containsExactly(table);
    }
  }

  @Tag("slow")
  @Test
  void aReceiverWhoseDiskFailsAtAnyOperationHasTheOldContentOrTheNew() throws Exception {
    // What it had before is a part of what it will have.
    try (SnapshotTransfers receiver = fixture.receiver(fixture.files, root);
        SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
      arrived(receiver.fetch(PARTITION, offer.uri(), engine)).install();
    }
    RangeHash before = fixture.hash(engine);
    fixture.writeRun();
    RangeHash after = fixture.engine.rangeHash(KeyRange.ALL);
    int installed = 0;
    long n = 0;
    try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
      while (true) {
        n++;
        Path place = directory.resolve("fault" + n);
        copy(root, place);
        FaultFileSystem disk = new FaultFileSystem(new RealFileSystem(), n);
        disk.arm(
            new FaultRule(
                n % 2 == 0 ? FaultRule.Fault.IO_ERROR : FaultRule.Fault.NO_SPACE,
                EnumSet.allOf(FaultRule.Operation.class),
                path -> path.startsWith(place),
                n,
                1));
        boolean done = attempt(disk, place, offer.uri());
        RangeHash found = fixture.hash(place.resolve("7"));
        assertThat(found.sameContent(done ? after : before) || found.sameContent(after))
            .as("operation %d", n)
            .isTrue();
        assertThat(found.state().position().index())
            .as("operation %d", n)
            .isEqualTo(found.sameContent(after) ? RUNS + 1 : RUNS);
        installed += done ? 1 : 0;
        if (disk.faultsFired() == 0) {
          break;
        }
      }
    }
    assertThat(n).isGreaterThan(20);
    assertThat(installed).isPositive();
  }

  /** Whether the new content was installed on a disk that may fail. */
  private boolean attempt(FaultFileSystem disk, Path place, String uri) throws Exception {
    try (SnapshotTransfers receiver = fixture.receiver(disk, place)) {
      FetchResult result = receiver.fetch(PARTITION, uri, place.resolve("7")).join();
      if (!(result instanceof FetchResult.Arrived(ArrivedSnapshot arrived))) {
        return false;
      }
      arrived.install();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void onlyFilesOfASnapshotThatIsOfferedAreServed() throws Exception {
    SnapshotUri withdrawn;
    try (SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
      SnapshotUri uri = SnapshotUri.parse(offer.uri()).orElseThrow();
      String table = snapshotFiles().getFirst().name();
      try (SnapshotSource source = new SnapshotSource(PeerTransport.PLAIN, uri, 10_000)) {
        assertThat(source.read(table, 0, 16).remaining()).isEqualTo(16);
        for (String name : List.of("", "../7/" + table, "/etc/passwd", table + "x", "LOCK")) {
          assertRefused(Status.Code.INVALID_ARGUMENT, () -> source.read(name, 0, 16));
        }
        assertRefused(Status.Code.INVALID_ARGUMENT, () -> source.read(table, -1, 16));
        assertRefused(Status.Code.INVALID_ARGUMENT, () -> source.read(table, 1L << 40, 16));
        assertRefused(Status.Code.INVALID_ARGUMENT, () -> source.read(table, 0, 0));
        assertRefused(
            Status.Code.INVALID_ARGUMENT,
            () -> source.read(table, 0, TransferLimits.CHUNK_BYTES_MAX + 1));
      }
      for (SnapshotUri other :
          List.of(
              new SnapshotUri(uri.address(), PARTITION + 1, uri.snapshotId()),
              new SnapshotUri(uri.address(), PARTITION, "0"))) {
        try (SnapshotSource source = new SnapshotSource(PeerTransport.PLAIN, other, 10_000)) {
          assertRefused(Status.Code.NOT_FOUND, source::describe);
          assertRefused(Status.Code.NOT_FOUND, () -> source.read(table, 0, 16));
        }
      }
      withdrawn = uri;
    }
    try (SnapshotSource source = new SnapshotSource(PeerTransport.PLAIN, withdrawn, 10_000)) {
      assertRefused(Status.Code.NOT_FOUND, source::describe);
    }
    assertThat(fixture.files.list(directory.resolve("sender/t/out"))).isEmpty();
  }

  /** Else the node would have no room for its log, nor to install what has arrived. */
  @Test
  void aCopyThatWouldTakeTheReserveIsRefusedBeforeItBegins() throws Exception {
    long reserve = fixture.files.usableBytes(directory);
    try (SnapshotTransfers receiver =
            fixture.receiver(fixture.files, root, LIMITS.withReserveBytes(2 * reserve));
        SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
      assertThat(receiver.fetch(PARTITION, offer.uri(), engine).join())
          .isInstanceOfSatisfying(
              FetchResult.Refused.class,
              refused -> assertThat(refused.why()).contains("disk full"));
    }
    assertThat(fixture.chunks).hasValue(0);
  }

  @Test
  void nothingIsFetchedFromStrangersOrWithoutASnapshot() throws Exception {
    try (SnapshotTransfers receiver = fixture.receiver(fixture.files, root)) {
      for (String uri :
          List.of(
              "tideline://evil.example:80/7/00",
              "tideline://" + fixture.address + "/8/00",
              "file:///etc/passwd",
              "the disk is full")) {
        assertThat(receiver.fetch(PARTITION, uri, engine).join())
            .as(uri)
            .isInstanceOf(FetchResult.Refused.class);
      }
    }
    assertThat(fixture.chunks).hasValue(0);
  }

  @Test
  void snapshotsKeptForOthersAreBounded() throws Exception {
    try (SnapshotTransfers sender = senderOfTwo(TimeUnit.HOURS.toMillis(1));
        SnapshotOffer _ = sender.offer(PARTITION, fixture.engine);
        SnapshotOffer _ = sender.offer(PARTITION, fixture.engine)) {
      assertThatThrownBy(() -> sender.offer(PARTITION, fixture.engine))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("limit");
    }
  }

  private SnapshotTransfers senderOfTwo(long idleMillis) throws IOException {
    return new SnapshotTransfers(
        fixture.files,
        directory.resolve("other/t"),
        "localhost:1",
        a -> false,
        LIMITS.withPinnedMax(2).withIdleMillis(idleMillis));
  }

  @Test
  void snapshotsKeptForOthersEndWhenNobodyReads() throws Exception {
    try (SnapshotTransfers sender = senderOfTwo(50)) {
      SnapshotOffer first = sender.offer(PARTITION, fixture.engine);
      SnapshotOffer second = sender.offer(PARTITION, fixture.engine);
      await().until(() -> sender.pinned() == 0);
      // They are counted out before their files are deleted.
      await().until(() -> fixture.files.list(directory.resolve("other/t/out")).isEmpty());
      first.close();
      second.close();
      sender.offer(PARTITION, fixture.engine).close();
    }
  }

  /** A member that lost its disk takes two at a time, and is offered all others all the while. */
  @Test
  void whatAMemberHasNoRoomForIsSeldomMade() throws Exception {
    AtomicLong nanos = new AtomicLong();
    Ticker ticker =
        new Ticker() {
          @Override
          public long read() {
            return nanos.get();
          }
        };
    PinnedSnapshots pins =
        new PinnedSnapshots(fixture.files, List.of(directory.resolve("pins")), LIMITS, ticker);
    int made = 0;
    for (int second = 0; second < 100; second++) {
      nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
      try {
        pins.release(pins.pin(PARTITION, fixture.engine, null, directory.resolve("pins")));
        made++;
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("no room");
      }
    }
    assertThat(made).isBetween(10, 20);
    // Once it is read, the next is there at once.
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(10));
    for (int i = 0; i < 3; i++) {
      PinnedSnapshots.Pin read =
          pins.pin(PARTITION, fixture.engine, null, directory.resolve("pins"));
      assertThat(pins.find(PARTITION, read.id())).isPresent();
      pins.release(read);
    }
  }

  @Test
  void aRepairsOfferEndsWithItsFetchHoweverThatEnds() throws Exception {
    try (SnapshotTransfers receiver = fixture.receiver(fixture.files, root)) {
      SnapshotOffer read = fixture.sender.offer(PARTITION, fixture.engine);
      arrived(receiver.fetchForRepair(PARTITION, read.uri(), engine)).install();
      await().until(() -> fixture.sender.pinned() == 0);

      fixture.writeRun();
      SnapshotOffer cutOff = fixture.sender.offer(PARTITION, fixture.engine);
      fixture.breakAt = fixture.chunks.get() + 1;
      assertThat(receiver.fetchForRepair(PARTITION, cutOff.uri(), engine).join())
          .isInstanceOf(FetchResult.Refused.class);
      await().until(() -> fixture.sender.pinned() == 0);

      SnapshotOffer cancelled = fixture.sender.offer(PARTITION, fixture.engine);
      SnapshotFetch fetch = receiver.fetchForRepair(PARTITION, cancelled.uri(), engine);
      fetch.cancel();
      assertThat(fetch.join()).isInstanceOf(FetchResult.Refused.class);
      await().until(() -> fixture.sender.pinned() == 0);
    }
  }

  @Tag("slow")
  @Test
  void anOfferIsKeptWhileWhatIsHereAlreadyIsVerified() throws Exception {
    TransferLimits limits = LIMITS.withIdleMillis(3_000);
    Path own = directory.resolve("own");
    try (TransferFixture node = new TransferFixture(own, limits)) {
      node.writeRun();
      // As many questions as take longer than the sender waits for one.
      FileSystem slow =
          new DelegatingFileSystem() {
            @Override
            protected FileSystem delegate() {
              return node.files;
            }

            @Override
            public List<String> list(Path listed) throws IOException {
              if (listed.endsWith("in/7")) {
                await().until(() -> node.descriptions.get() > 7);
              }
              return super.list(listed);
            }
          };
      SnapshotOffer offer = node.sender.offer(PARTITION, node.engine);
      try (SnapshotTransfers receiver = node.receiver(slow, own.resolve("receiver"), limits)) {
        arrived(receiver.fetch(PARTITION, offer.uri(), own.resolve("receiver/7")));
      }
      offer.close();
    }
  }

  /** A member may catch up by the log after all, or its damage go another way. */
  @Test
  void whatArrivedAndIsNotWantedAnyMoreIsDeletedInTheEnd() throws Exception {
    try (SnapshotTransfers receiver = fixture.receiver(fixture.files, root);
        SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine)) {
      arrived(receiver.fetch(PARTITION, offer.uri(), engine));
    }
    assertThat(fixture.files.list(root.resolve("t/in"))).containsExactly("" + PARTITION);
    try (SnapshotTransfers later =
        fixture.receiver(fixture.files, root, LIMITS.withIdleMillis(1))) {
      await().until(() -> fixture.files.list(root.resolve("t/in")).isEmpty());
      assertThat(later.pinned()).isZero();
    }
  }

  @Test
  void linksLeftByACrashAreDeletedAtTheNextStart() throws Exception {
    SnapshotOffer offer = fixture.sender.offer(PARTITION, fixture.engine);
    assertThat(fixture.files.list(directory.resolve("sender/t/out"))).hasSize(1);
    EngineState state = offer.state();
    assertThat(state.position().index()).isEqualTo(RUNS);
    new SnapshotTransfers(
            fixture.files, directory.resolve("sender/t"), "localhost:1", a -> false, LIMITS)
        .close();
    assertThat(fixture.files.list(directory.resolve("sender/t/out"))).isEmpty();
  }

  private interface Call {
    Object run() throws StatusException;
  }

  private static void assertRefused(Status.Code code, Call call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            StatusException.class, e -> assertThat(e.getStatus().getCode()).isEqualTo(code));
  }

  private static ArrivedSnapshot arrived(SnapshotFetch fetch) throws InterruptedException {
    FetchResult result = fetch.join();
    assertThat(result).isInstanceOf(FetchResult.Arrived.class);
    return ((FetchResult.Arrived) result).snapshot();
  }

  private List<EngineSnapshot.FileInfo> snapshotFiles() throws IOException {
    return EngineSnapshot.read(fixture.files, directory.resolve("sender/7")).files();
  }

  private List<EngineSnapshot.FileInfo> offeredFiles() throws IOException {
    Path out = directory.resolve("sender/t/out");
    Path offered = out.resolve(fixture.files.list(out).getFirst());
    return EngineSnapshot.read(fixture.files, offered).files();
  }

  private static long chunksOf(List<EngineSnapshot.FileInfo> files) {
    return files.stream()
        .mapToLong(f -> (f.size() + LIMITS.chunkBytes() - 1) / LIMITS.chunkBytes())
        .sum();
  }

  /** Bytes of files that are complete. */
  private static long bytesKept(Path staging, List<EngineSnapshot.FileInfo> files)
      throws IOException {
    long kept = 0;
    for (EngineSnapshot.FileInfo file : files) {
      Path path = staging.resolve(file.name());
      if (Files.exists(path) && Files.size(path) == file.size()) {
        java.util.zip.CRC32C crc = new java.util.zip.CRC32C();
        crc.update(Files.readAllBytes(path));
        kept += (int) crc.getValue() == file.crc32c() ? file.size() : 0;
      }
    }
    return kept;
  }

  private static ByteString flip(ByteString data) {
    byte[] bytes = data.toByteArray();
    bytes[bytes.length / 2] ^= 1;
    return ByteString.copyFrom(ByteBuffer.wrap(bytes));
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var walk = Files.walk(from)) {
      for (Path path : walk.toList()) {
        Files.copy(path, to.resolve(from.relativize(path).toString()));
      }
    }
  }
}
