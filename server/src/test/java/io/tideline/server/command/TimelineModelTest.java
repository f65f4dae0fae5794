package io.tideline.server.command;

import static io.tideline.server.command.MachineFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.Seeds;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.CursorsResult;
import io.tideline.server.command.result.DeleteMetaResult;
import io.tideline.server.command.result.DeleteTimelineResult;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.Effect;
import io.tideline.server.command.result.FanOutResult;
import io.tideline.server.command.result.PutMetaResult;
import io.tideline.server.command.result.PutResult;
import io.tideline.server.command.result.TrimResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/**
 * Random logs. Against a slow model written from the contract; and against itself: the same log
 * twice, and any durable prefix plus the rest, end in the same state with the same answers.
 */
final class TimelineModelTest {

  private static final int TIMELINES = 6;

  /** How far a later leader's clock may be behind, milliseconds. */
  private static final int CLOCKS_DIFFER = 20;

  /** Longest dedup window, milliseconds. */
  private static final int WINDOW_MAX = 10_000;

  /** Between two entries, milliseconds. */
  private static final int PAUSE_MAX = 180;

  @ParameterizedTest
  @EnumSource(
      mode = Mode.EXCLUDE,
      names = {"SEQUENCE_MODE_UNSPECIFIED", "UNRECOGNIZED"})
  void answersAreThoseOfTheModel(SequenceMode mode) throws Exception {
    long seed = Seeds.seedOr(mode.getNumber());
    Random random = new Random(seed);
    Model model = new Model(mode);
    try (MachineFixture fixture = new MachineFixture()) {
      for (CommandBatch batch : randomLog(mode, random, 400)) {
        List<CommandResult> results = fixture.apply(batch);
        model.check(Seeds.describe(seed), batch, results);
        if (random.nextInt(10) == 0) {
          model.checkRows(Seeds.describe(seed), StateDigest.of(fixture.engine));
        }
        if (random.nextInt(40) == 0) {
          fixture.engine.flush().get();
          fixture.reopen();
        }
      }
      model.checkRows(Seeds.describe(seed), StateDigest.of(fixture.engine));
    }
  }

  @ParameterizedTest
  @EnumSource(
      mode = Mode.EXCLUDE,
      names = {"SEQUENCE_MODE_UNSPECIFIED", "UNRECOGNIZED"})
  void theSameLogTwiceAndADurablePrefixPlusTheRestGiveTheSameState(SequenceMode mode)
      throws Exception {
    long seed = Seeds.seedOr(100 + mode.getNumber());
    Random random = new Random(seed);
    List<CommandBatch> log = randomLog(mode, random, 300);
    List<List<CommandResult>> answers = new ArrayList<>();
    List<String> whole;
    try (MachineFixture fixture = new MachineFixture()) {
      for (CommandBatch batch : log) {
        answers.add(fixture.apply(batch));
      }
      whole = StateDigest.of(fixture.engine);
    }
    try (MachineFixture fixture = new MachineFixture()) {
      for (int i = 0; i < log.size(); i++) {
        // As after the way through the log: decoded from bytes.
        assertThat(fixture.apply(CommandFormat.decode(CommandFormat.encode(log.get(i)))))
            .as(Seeds.describe(seed))
            .isEqualTo(answers.get(i));
        if (random.nextInt(30) == 0) {
          var _ = fixture.engine.flush().get();
        }
        if (random.nextInt(30) == 0) {
          i = (int) fixture.reopen() - 1;
        }
      }
      assertThat(StateDigest.of(fixture.engine)).as(Seeds.describe(seed)).isEqualTo(whole);
    }
  }

  private static List<CommandBatch> randomLog(SequenceMode mode, Random random, int entries) {
    List<CommandBatch> log = new ArrayList<>();
    log.add(new CommandBatch(1_000, List.of(options(mode, random, 1_000))));
    long time = 1_000;
    long lag = 0;
    for (int i = 0; i < entries; i++) {
      int pause = random.nextInt(PAUSE_MAX);
      time += pause;
      lag = Math.max(0, lag - 12L * pause);
      if (random.nextInt(60) == 0) {
        // The machine slept, or its clock was set right: nobody knows.
        int step = random.nextInt(50_000);
        time += step;
        lag += step;
      }
      List<Command> commands = new ArrayList<>();
      int count = 1 + random.nextInt(8);
      for (int c = 0; c < count; c++) {
        commands.add(randomCommand(mode, random, time));
      }
      // Once in a while a leader's clock is wrong, for one entry.
      long wrong = lag == 0 && random.nextInt(60) == 0 ? 1_000 + random.nextInt(100_000) : 0;
      log.add(new CommandBatch(time - random.nextInt(CLOCKS_DIFFER) + wrong, lag, commands));
    }
    return log;
  }

  private static Command options(SequenceMode mode, Random random, long time) {
    long ttl = random.nextBoolean() ? 0 : 2_000 + random.nextInt(8_000);
    // They rise, but who sends them may not know the newest yet.
    long revision = Math.max(0, time / 4_000 - random.nextInt(3));
    return new Command.SetOptions(
        new PartitionOptions(
            StoreOptions.newBuilder()
                .setSequenceMode(mode)
                .setTtlMs(ttl)
                .setDedupWindowMs(1_000 + random.nextInt(WINDOW_MAX - 1_000))
                .build(),
            revision));
  }

  private static Command randomCommand(SequenceMode mode, Random random, long time) {
    byte[] timeline = bytes("t" + random.nextInt(TIMELINES));
    int dice = random.nextInt(100);
    if (dice < 2) {
      return options(mode, random, time);
    } else if (dice < 5) {
      return new Command.AdvanceTime();
    } else if (dice < 12) {
      return new Command.Trim(timeline, random.nextInt(30));
    } else if (dice < 20) {
      return new Command.PutMeta(timeline, random.nextInt(2) - 1, bytes("m" + dice));
    } else if (dice < 24) {
      return new Command.DeleteMeta(timeline);
    } else if (dice < 25) {
      return new Command.DeleteTimeline(timeline);
    } else if (dice < 30) {
      return randomCursors(mode, random);
    } else if (dice < 50) {
      return randomEdit(mode, random, timeline);
    } else if (mode == SequenceMode.SEQUENCE_MODE_MANUAL) {
      return new Command.Put(
          timeline,
          random.nextInt(60) - 20,
          random.nextBoolean(),
          random.nextInt(2),
          value(random));
    }
    if (dice < 60) {
      return randomFanOut(random, time);
    }
    byte[] key = random.nextInt(3) == 0 ? new byte[0] : bytes("k" + random.nextInt(25));
    OptionalLong expected =
        random.nextInt(6) == 0 ? OptionalLong.of(random.nextInt(10)) : OptionalLong.empty();
    long firstAttempt = random.nextInt(4) == 0 ? Math.max(1, time - random.nextInt(15_000)) : 0;
    long ownTime = ownTime(random, time);
    if (ownTime != Command.Append.PRESENT && random.nextBoolean()) {
      timeline = bytes("history" + random.nextInt(4 * TIMELINES)); // Its times stay old.
    }
    return new Command.Append(
        timeline, key, expected, firstAttempt, random.nextInt(2), value(random), ownTime);
  }

  /** None, or one from beyond the longest TTL to the future. */
  private static long ownTime(Random random, long time) {
    return random.nextBoolean()
        ? Command.Append.PRESENT
        : Math.max(1, time + random.nextInt(-15_000, 1_000));
  }

  /** One of two protobuf messages: field 15, a varint. */
  private static byte[] value(Random random) {
    return bytes("x" + random.nextInt(2));
  }

  private static Command randomCursors(SequenceMode mode, Random random) {
    List<Command.CursorMove> moves = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      moves.add(
          new Command.CursorMove(
              bytes("t" + random.nextInt(TIMELINES)),
              bytes("r" + random.nextInt(2)),
              mode == SequenceMode.SEQUENCE_MODE_MONOTONIC
                  ? (long) random.nextInt(300) << 20
                  : random.nextInt(60)));
    }
    return new Command.CommitCursors(moves);
  }

  /** Keys are those of appends, so that either meets what the other wrote. */
  private static Command randomFanOut(Random random, long time) {
    List<byte[]> timelines = new ArrayList<>();
    int count = 1 + random.nextInt(2 * TIMELINES);
    for (int i = 0; i < count; i++) {
      timelines.add(bytes("t" + random.nextInt(TIMELINES)));
    }
    return new Command.FanOut(
        bytes("k" + random.nextInt(25)),
        random.nextInt(4) == 0 ? Math.max(1, time - random.nextInt(15_000)) : 0,
        random.nextInt(2),
        value(random),
        timelines,
        ownTime(random, time));
  }

  /** Contents are few, so that many an edit meets what it expects. */
  private static Command randomEdit(SequenceMode mode, Random random, byte[] timeline) {
    long id =
        switch (mode) {
          case SEQUENCE_MODE_DENSE -> 1 + random.nextInt(200);
          case SEQUENCE_MODE_MONOTONIC -> ((long) random.nextInt(300) << 20) | random.nextInt(8);
          default -> random.nextInt(60) - 20;
        };
    Command.Announcement announcement =
        random.nextInt(3) == 0 ? new Command.Announcement(2, bytes("about " + id)) : null;
    // So few that many a request comes again.
    byte[] request = random.nextBoolean() ? new byte[0] : bytes("r" + random.nextInt(2));
    if (random.nextInt(3) == 0) {
      return new Command.DeleteEntry(timeline, id, announcement, request);
    }
    long fingerprint = Command.ReplaceEntry.fingerprint(random.nextInt(2), value(random));
    return new Command.ReplaceEntry(
        timeline,
        id,
        fingerprint,
        random.nextInt(2),
        value(random),
        announcement,
        random.nextBoolean(),
        request);
  }

  /** The contract, written down once more and as plainly as possible. */
  private static final class Model {

    private record Row(long time, int kind, String text) {}

    private record Edited(String timeline, String edit, long id) {}

    private record Announced(long id, long expires) {}

    /** Instead of an id: there is a new entry where one was deleted. */
    private static final long PUT_SINCE = -1;

    private record Request(Edited edited, String id) {}

    private record Answer(CommandResult answer, long expires) {}

    private record Key(String timeline, String key) {}

    /**
     * @param stamp the right time, which the partition's may be ahead of
     */
    private record First(
        long id,
        long previous,
        long time,
        long written,
        long stamp,
        long expires,
        String content) {}

    private final SequenceMode mode;
    private final Map<String, TreeMap<Long, Row>> rows = new HashMap<>();
    private final Map<String, Long> last = new HashMap<>();
    private final Map<String, Long> trimmed = new HashMap<>();
    private final Map<Key, First> keys = new HashMap<>();
    private final Map<Edited, Announced> edits = new HashMap<>();
    private final Map<Edited, Integer> deletedRevisions = new HashMap<>();

    /** Of edits that named their request. */
    private final Map<Request, Answer> requests = new HashMap<>();

    private final Map<String, Integer> epochs = new HashMap<>();
    private final Map<Key, CursorsResult.Stored> cursors = new HashMap<>();
    private final Map<String, Long> metaRevision = new HashMap<>();

    /** The highest that a deleted meta had. */
    private long deletedMetaRevision;

    /** What the newest append of a timeline bears. */
    private final Map<String, Long> newest = new HashMap<>();

    /** By which things expire. */
    private long time;

    /** What is written bears this. */
    private long bears;

    private long revision;
    private long stamp = 1_000;

    /** The first right stamp while the partition's time is ahead by much; else 0. */
    private long rightAgainSince;

    private int pauses;
    private long ttl;
    private long window;
    private long expireBefore;

    Model(SequenceMode mode) {
      this.mode = mode;
    }

    void check(String how, CommandBatch batch, List<CommandResult> results) {
      time = Math.max(time, batch.timeMillis() - batch.lagMillis());
      bears = Math.max(time, batch.timeMillis());
      // Of a wrong clock's the last right one stands for it.
      pauses++;
      boolean right =
          batch.lagMillis() > 0 || batch.timeMillis() <= stamp + pauses * PAUSE_MAX + CLOCKS_DIFFER;
      if (right) {
        stamp = batch.timeMillis();
        pauses = 0;
        if (rightAgainSince == 0 && time - stamp >= WINDOW_MAX / 2) {
          rightAgainSince = stamp;
        } else if (stamp >= time) {
          rightAgainSince = 0;
        }
      } else {
        rightAgainSince = 0;
      }
      for (int i = 0; i < results.size(); i++) {
        check(how, batch.commands().get(i), results.get(i));
      }
      if (ttl > 0) {
        expireBefore = Math.max(expireBefore, time - ttl);
      }
    }

    private void check(String how, Command command, CommandResult result) {
      switch (command) {
        case Command.Append append -> checkAppend(how, append, result);
        case Command.FanOut fanOut -> checkFanOut(how, fanOut, (FanOutResult) result);
        case Command.CommitCursors commit -> checkCursors(how, commit, (CursorsResult) result);
        case Command.Put put -> checkPut(how, put, result);
        case Command.Trim trim -> checkTrim(how, trim, result);
        case Command.ReplaceEntry replace -> checkReplace(how, replace, result);
        case Command.DeleteEntry delete -> checkDelete(how, delete, result);
        case Command.DeleteTimeline delete -> checkDeleteTimeline(how, delete, result);
        case Command.PutMeta put -> {
          String timeline = text(put.timeline());
          boolean taken = put.expectedVersion() == 0 && metaRevision.containsKey(timeline);
          assertThat(result instanceof PutMetaResult.Done).as(how).isEqualTo(!taken);
          if (result instanceof PutMetaResult.Done done) {
            assertThat(done.revision())
                .as(how)
                .isEqualTo(
                    metaRevision.merge(timeline, deletedMetaRevision + 1, (old, first) -> old + 1));
          }
        }
        case Command.DeleteMeta delete ->
            assertThat(result)
                .as(how)
                .isEqualTo(new DeleteMetaResult(deleteMeta(text(delete.timeline()))));
        case Command.SetOptions set -> {
          if (set.options().revision() >= revision) {
            revision = set.options().revision();
            ttl = set.options().store().getTtlMs();
            window = set.options().store().getDedupWindowMs();
          }
        }
        case Command.AdvanceTime advance -> assertThat(result).isEqualTo(new CommandResult.Done());
        case Command.RaiseIdFloor raise -> throw new AssertionError(raise);
        case Command.RemoveCursors remove -> throw new AssertionError(remove);
        case Command.SetCursors set -> throw new AssertionError(set);
        case Command.WriteConversation write -> throw new AssertionError(write);
        case Command.WriteConsumer write -> throw new AssertionError(write);
        case Command.Deliver deliver -> throw new AssertionError(deliver);
        case Command.Flush flush -> throw new AssertionError(flush);
        case Command.Split split -> throw new AssertionError(split);
        case Command.Erase erase -> throw new AssertionError(erase);
        case Command.UpdateFields update -> throw new AssertionError(update);
        case Command.Load load -> throw new AssertionError(load);
        case Command.Seal seal -> throw new AssertionError(seal);
        case Command.Unseal unseal -> throw new AssertionError(unseal);
        case Command.ChangeCatalog change -> throw new AssertionError(change);
      }
    }

    private void checkCursors(String how, Command.CommitCursors commit, CursorsResult result) {
      List<CursorsResult.Move> expected = new ArrayList<>();
      for (Command.CursorMove move : commit.moves()) {
        String timeline = text(move.timeline());
        Key key = new Key(timeline, text(move.reader()));
        CursorsResult.Stored present = cursors.getOrDefault(key, new CursorsResult.Stored(0, 0));
        long end = last.getOrDefault(timeline, 0L);
        boolean zeroIsAnId =
            mode == SequenceMode.SEQUENCE_MODE_MANUAL
                && last.containsKey(timeline)
                && !cursors.containsKey(key);
        if (move.sequenceId() <= present.sequenceId() && !zeroIsAnId) {
          expected.add(present);
        } else if (move.sequenceId() > end) {
          expected.add(new CursorsResult.BeyondLast(move.sequenceId(), end));
        } else {
          cursors.put(key, new CursorsResult.Stored(move.sequenceId(), bears));
          expected.add(cursors.get(key));
        }
      }
      assertThat(result.results()).as(how).isEqualTo(expected);
    }

    /** To each timeline, one after the other, what an append with the key would do. */
    private void checkFanOut(String how, Command.FanOut fanOut, FanOutResult result) {
      assertThat(result.results()).as(how).hasSameSizeAs(fanOut.timelines());
      for (int i = 0; i < fanOut.timelines().size(); i++) {
        Command.Append same =
            new Command.Append(
                fanOut.timelines().get(i),
                fanOut.messageKey(),
                OptionalLong.empty(),
                fanOut.firstAttemptTimeMillis(),
                fanOut.kind(),
                fanOut.value(),
                fanOut.appendTimeMillis());
        checkAppend(how, same, result.results().get(i));
      }
    }

    private void checkAppend(String how, Command.Append append, CommandResult result) {
      if (mode == SequenceMode.SEQUENCE_MODE_MANUAL) {
        assertThat(result).isEqualTo(new AppendResult.IdRequired());
        return;
      }
      String timeline = text(append.timeline());
      String content = append.kind() + text(append.value());
      Key key = new Key(timeline, text(append.messageKey()));
      First first = append.hasMessageKey() ? keys.get(key) : null;
      if (first != null && first.expires() > time) {
        if (first.content().equals(content)) {
          AppendResult.Appended duplicate = (AppendResult.Appended) result;
          assertThat(duplicate.duplicate()).as(how).isTrue();
          assertThat(duplicate.sequenceId()).as(how).isEqualTo(first.id());
          assertThat(duplicate.previousSequenceId()).as(how).isEqualTo(first.previous());
          assertThat(duplicate.appendTimeMillis()).as(how).isEqualTo(first.time());
        } else {
          assertThat(result)
              .as(how)
              .isEqualTo(new AppendResult.MessageKeyReused(first.id(), first.time()));
        }
        return;
      }
      if (result instanceof AppendResult.DedupWindowExpired expired) {
        assertThat(append.firstAttemptTimeMillis()).as(how).isLessThan(expired.dedupSinceMillis());
        if (rightAgainSince > 0) {
          assertThat(append.firstAttemptTimeMillis())
              .as(how + ": what is attempted since the clock is right is written")
              .isLessThan(rightAgainSince);
        }
        checkPromise(how, expired.dedupSinceMillis());
        return;
      }
      long previous = last.getOrDefault(timeline, 0L);
      if (append.expectedLastSequenceId().isPresent()
          && append.expectedLastSequenceId().getAsLong() != previous) {
        assertThat(result)
            .as(how)
            .isEqualTo(
                new AppendResult.ConditionFailed(
                    append.expectedLastSequenceId().getAsLong(), previous));
        return;
      }
      long wanted =
          append.appendTimeMillis() == 0 ? bears : Math.min(bears, append.appendTimeMillis());
      long at = Math.max(wanted, newest.getOrDefault(timeline, 0L));
      if (at < expireBefore && (ttl == 0 || at >= time - ttl)) {
        assertThat(result).as(how).isEqualTo(new AppendResult.TimeExpired(at, expireBefore));
        return;
      }
      newest.put(timeline, at);
      AppendResult.Appended appended = (AppendResult.Appended) result;
      assertThat(appended.duplicate()).as(how).isFalse();
      assertThat(appended.previousSequenceId()).as(how).isEqualTo(previous);
      assertThat(appended.appendTimeMillis()).as(how).isEqualTo(at);
      if (mode == SequenceMode.SEQUENCE_MODE_DENSE) {
        assertThat(appended.sequenceId()).as(how).isEqualTo(previous + 1);
      } else {
        assertThat(appended.sequenceId()).as(how).isGreaterThan(previous);
      }
      last.put(timeline, appended.sequenceId());
      rowsOf(timeline).put(appended.sequenceId(), new Row(at, append.kind(), text(append.value())));
      if (append.hasMessageKey()) {
        long written = Math.max(at, bears);
        keys.put(
            key,
            new First(
                appended.sequenceId(),
                previous,
                at,
                written,
                stamp,
                written + window + 1,
                content));
        checkPromise(how, appended.dedupSinceMillis());
      }
    }

    /**
     * Whatever was appended at or after {@code since} must still be known, and nothing is wasted.
     * If it is earlier than the window, the partition's time is ahead, and it is one of the
     * leaders'.
     */
    private void checkPromise(String how, long since) {
      boolean ahead = since < time - window;
      assertThat(ahead && stamp >= time).as(how).isFalse();
      for (First first : keys.values()) {
        if (ahead ? first.stamp() >= since + CLOCKS_DIFFER : first.written() >= since) {
          assertThat(first.expires()).as(how + ", since " + since).isGreaterThan(time);
        }
      }
    }

    private void checkPut(String how, Command.Put put, CommandResult result) {
      String timeline = text(put.timeline());
      long mark = trimmed.getOrDefault(timeline, Long.MIN_VALUE);
      if (put.sequenceId() <= mark) {
        assertThat(result).as(how).isEqualTo(new PutResult.Trimmed(put.sequenceId(), mark));
        return;
      }
      long before = ttl > 0 ? Math.max(expireBefore, time - ttl) : expireBefore;
      Row present = rowsOf(timeline).get(put.sequenceId());
      boolean exists = present != null && present.time() >= before;
      if (exists && !put.overwrite()) {
        assertThat(result).as(how).isEqualTo(new PutResult.SequenceIdExists(put.sequenceId()));
        return;
      }
      last.merge(timeline, put.sequenceId(), Math::max);
      Edited deleted = new Edited(timeline, "deleted", put.sequenceId());
      Announced wasDeleted = edits.get(deleted);
      String text = text(put.value());
      if (exists) {
        text += revision(revisionOf(present.text()) + 1);
      } else if (wasDeleted != null && wasDeleted.expires() > time) {
        text += revision(deletedRevisions.merge(deleted, 1, Integer::sum));
        edits.put(deleted, new Announced(PUT_SINCE, wasDeleted.expires()));
      }
      rowsOf(timeline).put(put.sequenceId(), new Row(bears, put.kind(), text));
      assertThat(result).as(how).isEqualTo(new PutResult.Done(last.get(timeline), exists, bears));
    }

    private long appendMillis(String timeline) {
      return newest.merge(timeline, bears, Math::max);
    }

    /** What a value ends with that has a revision: field 5 of a protobuf message. */
    private static String revision(int revision) {
      return "(" + (char) revision;
    }

    private static int revisionOf(String text) {
      int at = text.indexOf('(');
      return at < 0 ? 0 : text.charAt(at + 1);
    }

    private void checkTrim(String how, Command.Trim trim, CommandResult result) {
      String timeline = text(trim.timeline());
      if (!last.containsKey(timeline)) {
        assertThat(result).as(how).isEqualTo(new TrimResult.TimelineNotFound());
      } else if (trim.throughSequenceId() > last.get(timeline)) {
        assertThat(result)
            .as(how)
            .isEqualTo(new TrimResult.BeyondLast(trim.throughSequenceId(), last.get(timeline)));
      } else {
        assertThat(result).as(how).isInstanceOf(TrimResult.Done.class);
        assertThat(((TrimResult.Done) result).firstRetainedSequenceId())
            .as(how)
            .isGreaterThan(trim.throughSequenceId());
        trimmed.merge(timeline, trim.throughSequenceId(), Math::max);
        rowsOf(timeline).headMap(trim.throughSequenceId(), true).clear();
      }
    }

    private @Nullable Row present(String timeline, long id) {
      long before = ttl > 0 ? Math.max(expireBefore, time - ttl) : expireBefore;
      Row row = rowsOf(timeline).get(id);
      return row != null && row.time() >= before ? row : null;
    }

    private boolean isDone(Request request) {
      return requests.containsKey(request) && requests.get(request).expires() > time;
    }

    private void note(Request request, CommandResult result) {
      if (!request.id().isEmpty() && result instanceof EditResult.Done) {
        requests.put(request, new Answer(result, bears + window + 1));
      }
    }

    private void checkReplace(String how, Command.ReplaceEntry replace, CommandResult result) {
      String timeline = text(replace.timeline());
      Row row = present(timeline, replace.sequenceId());
      Edited edited = new Edited(timeline, "replaced", replace.sequenceId());
      Request request = new Request(edited, text(replace.requestId()));
      if (mode == SequenceMode.SEQUENCE_MODE_MANUAL && replace.announcement() != null) {
        assertThat(result).as(how).isEqualTo(new EditResult.NoIdForAnnouncement());
      } else if (isDone(request)) {
        assertThat(result).as(how).isEqualTo(new EditResult.Conflict());
      } else if (row == null) {
        assertThat(result).as(how).isEqualTo(new EditResult.Missing());
      } else if (Command.ReplaceEntry.fingerprint(row.kind(), bytes(row.text()))
          != replace.expectedFingerprint()) {
        assertThat(result).as(how).isEqualTo(new EditResult.Conflict());
      } else {
        rowsOf(timeline)
            .put(replace.sequenceId(), new Row(row.time(), replace.kind(), text(replace.value())));
        note(request, result);
        Announced first = edits.get(edited);
        boolean changes = row.kind() != replace.kind() || !row.text().equals(text(replace.value()));
        ChangeType type =
            replace.announceOnce()
                ? ChangeType.CHANGE_TYPE_RECALLED
                : ChangeType.CHANGE_TYPE_UPDATED;
        Command.Announcement announcement =
            announcement(replace.announcement(), changes, replace.sequenceId(), type);
        if (announcement == null) {
          assertThat(result).as(how).isEqualTo(new EditResult.Done(0));
        } else if (replace.announceOnce() && first != null && first.expires() > time) {
          assertThat(result).as(how).isEqualTo(new EditResult.Done(first.id()));
        } else {
          long id = checkAnnounced(how, timeline, announcement, result);
          if (replace.announceOnce()) {
            edits.put(edited, new Announced(id, bears + window + 1));
          }
        }
      }
    }

    private static Request deletion(String timeline, long id, String requestId, boolean announces) {
      return new Request(
          new Edited(timeline, announces ? "deleted and announced" : "deleted", id), requestId);
    }

    private void checkDelete(String how, Command.DeleteEntry delete, CommandResult result) {
      String timeline = text(delete.timeline());
      Edited edited = new Edited(timeline, "deleted", delete.sequenceId());
      Announced first = edits.get(edited);
      boolean announces = delete.announcement() != null;
      Request request =
          deletion(timeline, delete.sequenceId(), text(delete.requestId()), announces);
      if (mode == SequenceMode.SEQUENCE_MODE_MANUAL && delete.announcement() != null) {
        assertThat(result).as(how).isEqualTo(new EditResult.NoIdForAnnouncement());
      } else if (isDone(request)) {
        assertThat(result).as(how).isEqualTo(requests.get(request).answer());
      } else if (isDone(deletion(timeline, delete.sequenceId(), request.id(), !announces))) {
        assertThat(result).as(how).isEqualTo(new EditResult.Conflict());
      } else if (present(timeline, delete.sequenceId()) != null) {
        note(request, result);
        deletedRevisions.put(edited, revisionOf(rowsOf(timeline).get(delete.sequenceId()).text()));
        boolean isMessage = rowsOf(timeline).remove(delete.sequenceId()).kind() != 2;
        Command.Announcement announcement =
            announcement(
                delete.announcement(),
                isMessage,
                delete.sequenceId(),
                ChangeType.CHANGE_TYPE_DELETED);
        long id = checkAnnounced(how, timeline, announcement, result);
        assertThat(result).as(how).isEqualTo(new EditResult.Done(id, Effect.CHANGED));
        edits.put(edited, new Announced(id, bears + window + 1));
      } else if (first != null && first.id() != PUT_SINCE && first.expires() > time) {
        assertThat(result).as(how).isEqualTo(new EditResult.Done(first.id(), Effect.UNCHANGED));
        note(request, result);
      } else {
        assertThat(result).as(how).isEqualTo(new EditResult.Missing());
      }
    }

    /** The given one, or else the one that a changed message gets outside MANUAL stores. */
    private Command.@Nullable Announcement announcement(
        Command.@Nullable Announcement given, boolean changes, long target, ChangeType type) {
      if (given != null || !changes || mode == SequenceMode.SEQUENCE_MODE_MANUAL) {
        return given;
      }
      Entry change =
          Entry.newBuilder()
              .setKind(EntryKind.ENTRY_KIND_CHANGE)
              .setTargetSequenceId(target)
              .setChangeType(type)
              .build();
      return new Command.Announcement(2, change.toByteArray());
    }

    /** The id of the announcement, which comes right after the timeline's last; 0 without one. */
    private long checkAnnounced(
        String how,
        String timeline,
        Command.@Nullable Announcement announcement,
        CommandResult result) {
      long id = ((EditResult.Done) result).changeSequenceId();
      if (announcement == null) {
        assertThat(id).as(how).isZero();
        return 0;
      }
      long previous = last.getOrDefault(timeline, 0L);
      if (mode == SequenceMode.SEQUENCE_MODE_DENSE) {
        assertThat(id).as(how).isEqualTo(previous + 1);
      } else {
        assertThat(id).as(how).isGreaterThan(previous);
      }
      last.put(timeline, id);
      rowsOf(timeline)
          .put(
              id, new Row(appendMillis(timeline), announcement.kind(), text(announcement.value())));
      return id;
    }

    private boolean deleteMeta(String timeline) {
      Long revision = metaRevision.remove(timeline);
      deletedMetaRevision = Math.max(deletedMetaRevision, revision == null ? 0 : revision);
      return revision != null;
    }

    private void checkDeleteTimeline(
        String how, Command.DeleteTimeline delete, CommandResult result) {
      String timeline = text(delete.timeline());
      boolean hadMeta = deleteMeta(timeline);
      if (!last.containsKey(timeline)) {
        assertThat(result)
            .as(how)
            .isEqualTo(
                hadMeta
                    ? new DeleteTimelineResult.Done(0, Effect.CHANGED)
                    : new DeleteTimelineResult.TimelineNotFound());
        return;
      }
      Effect effect = Effect.of(hadMeta || !last.get(timeline).equals(trimmed.get(timeline)));
      assertThat(result)
          .as(how)
          .isEqualTo(new DeleteTimelineResult.Done(last.get(timeline), effect));
      trimmed.merge(timeline, last.get(timeline), Math::max);
      rowsOf(timeline).headMap(last.get(timeline), true).clear();
      epochs.merge(timeline, 1, Integer::sum);
      cursors.keySet().removeIf(key -> key.timeline().equals(timeline));
    }

    void checkRows(String how, List<String> digest) {
      List<String> expected = new ArrayList<>();
      for (String timeline : new TreeSet<>(rows.keySet())) {
        rowsOf(timeline)
            .forEach(
                (id, row) -> {
                  if (row.time() >= expireBefore) {
                    expected.add(
                        "%s %d at %d kind %d %s"
                            .formatted(timeline, id, row.time(), row.kind(), row.text()));
                  }
                });
      }
      List<String> found =
          digest.stream()
              .filter(line -> line.startsWith("row "))
              .map(line -> line.substring(4))
              .toList();
      assertThat(found).as(how).isEqualTo(expected);
      for (String timeline : last.keySet()) {
        assertThat(digest)
            .as(how)
            .anyMatch(
                line ->
                    line.startsWith("timeline " + timeline + " ")
                        && line.contains("lastSequenceId=" + last.get(timeline) + ",")
                        && line.contains("epoch=" + epochs.getOrDefault(timeline, 0) + ","));
      }
    }

    private TreeMap<Long, Row> rowsOf(String timeline) {
      return rows.computeIfAbsent(timeline, t -> new TreeMap<>());
    }

    private static String text(byte[] bytes) {
      return new String(bytes, StandardCharsets.UTF_8);
    }
  }
}
