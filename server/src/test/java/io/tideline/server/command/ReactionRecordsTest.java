package io.tideline.server.command;

import static io.tideline.server.command.ConversationFixture.TEAM;
import static io.tideline.server.command.ConversationFixture.join;
import static io.tideline.server.command.ConversationFixture.name;
import static io.tideline.server.command.ConversationFixture.options;
import static io.tideline.server.command.ConversationFixture.send;
import static io.tideline.server.command.ConversationFixture.write;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import com.google.protobuf.TextFormat;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.testing.Golden;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.LoadedReactions;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.MessengerRules;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.ReactionChange;
import io.tideline.server.command.delivery.ExpiryRecords;
import io.tideline.server.command.delivery.ReactionRecords;
import io.tideline.server.command.delivery.ReactionSweep;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.ResultFormat;
import io.tideline.server.fields.ReactionCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a partition stores of reactions, and that no removal of a message leaves any. */
final class ReactionRecordsTest {
  private static final long TTL_MILLIS = 8_000;

  /** More than one part of a sweep takes. */
  private static final int MANY = 1_200;

  private final ConversationFixture team = new ConversationFixture();

  ReactionRecordsTest() throws IOException {
    team.apply(join("ana"));
  }

  @AfterEach
  void close() throws IOException {
    team.close();
  }

  enum Removal {
    RECALL,
    DELETE,
    TRIM,
    CAP,
    CONVERSATION_TTL,
    STORE_TTL
  }

  @ParameterizedTest
  @EnumSource
  void theRecordsGoWithTheirMessageAndNoOthers(Removal removal) throws IOException {
    team.alter(options().setTtlMs(removal == Removal.STORE_TTL ? TTL_MILLIS : 0));
    team.apply(send("ana", ""));
    team.apply(IntStream.range(0, MANY).mapToObj(i -> like(1, "user" + i)).toArray(Command[]::new));
    team.nowMillis += TTL_MILLIS;
    long kept = ((AppendResult.Appended) team.apply(send("ana", ""))).sequenceId();
    team.apply(like(kept, "ana"));
    team.apply(team.settlement(kept + 1));
    assertThat(reactedIds()).hasSize(MANY + 1);

    team.nowMillis += TTL_MILLIS / 2;
    switch (removal) {
      case RECALL ->
          team.apply(
              like(1, "late"), step(MessageChange.newBuilder().setSequenceId(1).setRecall(true)));
      case DELETE -> team.apply(new Command.DeleteEntry(TEAM, 1, null, new byte[0]));
      case TRIM -> team.apply(new Command.Trim(TEAM, 1));
      case CAP -> {
        team.alter(options().setRetentionMaxEntries(2));
        team.apply(send("ana", ""));
      }
      case CONVERSATION_TTL -> team.apply(write(w -> w.setSetTtlMs(TTL_MILLIS)));
      case STORE_TTL -> actAsTheCourierAtAnExpiry();
    }

    for (int parts = 0; ReactionSweep.isDue(team.state()); parts++) {
      assertThat(parts).isLessThan(2);
      team.apply(team.settlement(Long.MAX_VALUE));
      assertThat(team.due()).as("work for the courier").isPresent();
      team.apply(write(w -> w.setSweepReactions(true)));
    }
    assertThat(reactedIds()).containsExactly(kept);
    assertThat(ranks()).isEmpty();
  }

  private void actAsTheCourierAtAnExpiry() throws IOException {
    for (int writes = 0; nextExpiry() <= team.nowMillis; writes++) {
      assertThat(writes).isLessThan(2);
      team.apply(write(w -> w.setExpire(true)));
    }
  }

  private long nextExpiry() throws IOException {
    try (ReadView view = team.machine.engine.view()) {
      return ExpiryRecords.next(view, TEAM);
    }
  }

  @Test
  void aDeletedTimelineKeepsNeitherRecordsNorTheirRange() throws IOException {
    team.apply(send("ana", ""), like(1, "ana"), new Command.DeleteTimeline(TEAM));
    team.apply(write(w -> w.setSweepReactions(true)));

    assertThat(reactedIds()).isEmpty();
    assertThat(team.state().hasReactions()).isFalse();
  }

  @Test
  void anErasuresSweepFindsWhatATtlHasEndedThatIsSwitchedOffAgain() throws IOException {
    team.apply(send("ana", ""), like(1, "ana"));
    team.nowMillis += 2 * TTL_MILLIS;
    team.alter(options().setTtlMs(TTL_MILLIS));
    team.alter(options());

    team.apply(write(w -> w.setDoubtReactions(true)), write(w -> w.setSweepReactions(true)));
    assertThat(reactedIds()).isEmpty();
  }

  @Test
  void aLatePartOfTheCourierBringsNoErasedConversationBack() throws IOException {
    team.apply(send("ana", ""), like(1, "ana"), write(w -> w.setEnd(true)));
    team.apply(new Command.Erase(team.nowMillis, MachineFixture.bytes("salt"), List.of(TEAM)));

    team.apply(write(w -> w.setEndFurther(true)), write(w -> w.setSweepReactions(true)));
    assertThat(team.state()).isEqualTo(ConversationState.getDefaultInstance());
    assertThat(team.due()).isEmpty();
  }

  @Test
  void aUserCountsOnceAlsoWithinOneLogEntryAndKindsAreLimited() throws IOException {
    team.apply(send("ana", ""), like(1, "ana"), like(1, "ana"), like(1, "bob"));
    assertThat(team.entries().getFirst().getReactions(0).getCount()).isEqualTo(2);

    for (int kinds = 1; kinds < ReactionCounts.KINDS_MAX; kinds++) {
      team.apply(react(1, "ana", "kind" + kinds));
    }
    assertThat(team.outcome(react(1, "ana", "another")).getStep().getFault())
        .isEqualTo(StepOutcome.Fault.REACTION_KINDS);
    assertThat(team.outcome(like(1, "cy")).getStep().getReactionCount()).isEqualTo(3);
  }

  @Test
  void fiveLikeAndThreeTakeItBackSoTheOtherTwoAreNamed() throws Exception {
    likeInTurn(team, "ana", "bob", "cy", "dora", "eve");
    Golden.assertSame("reaction-ranks-v1", Bytes.concat(ranks().toArray(byte[][]::new)));

    team.apply(unlike("eve"));
    assertThat(named(team)).containsExactly("dora", "cy", "bob");
    team.apply(unlike("dora"), unlike("cy"));
    assertThat(named(team)).containsExactly("bob", "ana");
    team.apply(unlike("ana"), unlike("bob"));
    assertThat(ranks()).as("records with their names").isEmpty();
  }

  @Test
  void reactionsFromBeforeAnUpgradeAreNamedAgain() throws IOException {
    try (ConversationFixture old = new ConversationFixture(ClusterVersion.V0_7)) {
      likeInTurn(old, "eve", "dora", "cy", "bob", "ana");
      old.apply(unlike("ana"));
      assertThat(named(old)).as("as the log of 0.7 gives it").containsExactly("bob", "cy");

      old.apply(new Command.SetOptions(new PartitionOptions(options().build(), 1)));
      old.apply(unlike("bob"));
      assertThat(named(old)).containsExactly("cy", "dora", "eve");
    }
  }

  @Test
  void theLatestThreeAreNamedAfterAnyStepsAndLoads() throws IOException {
    Random random = new Random(104);
    Map<String, Long> times = new HashMap<>();
    team.apply(send("ana", ""));
    for (int entry = 0; entry < 300; entry++) {
      team.nowMillis += random.nextInt(3);
      Command[] commands = new Command[1 + random.nextInt(6)];
      for (int i = 0; i < commands.length; i++) {
        String name = "user" + random.nextInt(10);
        boolean adds = random.nextBoolean();
        boolean isLoaded = random.nextInt(4) == 0;
        long time = isLoaded ? random.nextLong(team.nowMillis) : team.nowMillis;
        var _ = adds ? times.putIfAbsent(name, time) : times.remove(name);
        commands[i] = isLoaded ? load(name, time, adds) : adds ? like(1, name) : unlike(name);
      }
      team.apply(commands);

      assertThat(named(team))
          .as("after log entry %d", entry)
          .isEqualTo(
              times.keySet().stream()
                  .sorted(
                      Comparator.comparing((String name) -> -times.get(name))
                          .thenComparing(name -> name))
                  .limit(3)
                  .toList());
    }
  }

  private static void likeInTurn(ConversationFixture team, String... users) throws IOException {
    team.apply(join("ana"), send("ana", ""));
    for (String user : users) {
      team.nowMillis++;
      team.apply(like(1, user));
    }
  }

  private static Command unlike(String user) {
    return step(
        MessageChange.newBuilder()
            .setSequenceId(1)
            .setReaction(
                ReactionChange.newBuilder().setKind("like").setUser(user(user)).setRemove(true)));
  }

  private static Command load(String user, long timeMillis, boolean adds) {
    Reaction.Builder one =
        Reaction.newBuilder()
            .setSequenceId(1)
            .setKind("like")
            .setUser(user(user))
            .setTimeMs(timeMillis);
    LoadedReactions.Builder loaded = LoadedReactions.newBuilder();
    return write(w -> w.setLoadReactions(adds ? loaded.addAdded(one) : loaded.addRemoved(one)));
  }

  private static List<String> named(ConversationFixture team) throws IOException {
    return ReactionCounts.of(team.entries().getFirst(), "like").getLatestList().stream()
        .map(one -> one.getUser().getStringValue())
        .toList();
  }

  /** The keys of all ranks. */
  private List<byte[]> ranks() throws IOException {
    List<byte[]> keys = new ArrayList<>();
    try (ReadView view = team.machine.engine.view();
        RecordCursor records =
            ReactionRecords.scan(
                view, TEAM, ReactionRecords.first(Long.MIN_VALUE), ReactionRecords.first(-1))) {
      while (records.next()) {
        keys.add(records.key());
      }
    }
    return keys;
  }

  @Test
  void stepsTheirResultsAndRecordsKeepTheirBytes() throws Exception {
    try (ConversationFixture of06 = new ConversationFixture(ClusterVersion.V0_6)) {
      of06.apply(join("ana"));
      Golden.assertSame("conversation-steps-v1", sampleOfSteps(of06));
    }
    // The sample edits a message without a sender, which later versions refuse.
    try (ConversationFixture of07 = new ConversationFixture(ClusterVersion.V0_7)) {
      of07.apply(join("ana"));
      Golden.assertSame("conversation-steps-v2", sampleOfSteps(of07));
    }
  }

  @Test
  void bansPurgesAndRefusalsByRulesKeepTheirBytes() throws Exception {
    team.alter(
        options()
            .setRules(
                TextFormat.parse(
                    "meta_filter { not { exists: 'locked' } }", MessengerRules.class)));
    List<Command> commands = new ArrayList<>(List.of(send("ana", "")));
    for (String step :
        List.of(
            "update { sequence_id: 1 keep_earlier: 1 operations { key: 'text' value { set { string_value: 'new' } } } }",
            "update { sequence_id: 1 operations { key: 'n' value { increment { int64_value: 1 } } } }",
            "update { sequence_id: 1 purge_earlier: true } meta { key: 'locked' value { set { bool_value: true } } }")) {
      ConversationStep.Builder parsed =
          TextFormat.parse(step + " room_bytes: 1000 bytes_max: 1000", ConversationStep.class)
              .toBuilder();
      commands.add(write(w -> w.setStep(parsed.addBan(name("eve")))));
    }
    commands.addAll(List.of(join("eve"), send("ana", "")));
    byte[] logged = CommandFormat.encode(new CommandBatch(2_000, commands));

    List<CommandResult> results = team.machine.apply(CommandFormat.decode(logged));

    assertThat(ResultFormat.decode(ResultFormat.encode(results)))
        .isEqualTo(results)
        .endsWith(new AppendResult.AgainstRules(true));
    Golden.assertSame("conversation-bans-v1", withRecords(team, logged, results));
  }

  private static byte[] sampleOfSteps(ConversationFixture team) throws Exception {
    ConversationStep step =
        TextFormat.parse(
            """
            request_id: 'id' room_bytes: 1000 bytes_max: 1000 guard { member_filter { not { exists: 'blocked' } } }
            members { operations { key: 'role' value { set { string_value: 'admin' } } } }
            meta { key: 'pins' value { increment { int64_value: 1 } } }
            update { sequence_id: 1 keep_earlier: 1 operations { key: 'text' value { set { string_value: 'new' } } } }
            """,
            ConversationStep.class);
    ConversationStep.Builder ofAna = step.toBuilder();
    ofAna.getGuardBuilder().setUser(name("ana"));
    ofAna.getMembersBuilder(0).setUser(name("ana"));
    Reaction.Builder loaded =
        Reaction.newBuilder().setSequenceId(1).setKind("star").setUser(user("eve")).setTimeMs(7);

    byte[] logged =
        CommandFormat.encode(
            new CommandBatch(
                2_000,
                List.of(
                    send("ana", ""),
                    write(w -> w.setStep(ofAna)),
                    like(1, "bob"),
                    write(w -> w.setLoadReactions(LoadedReactions.newBuilder().addAdded(loaded))),
                    write(w -> w.setSweepReactions(true)),
                    write(w -> w.setEnd(true)),
                    send("ana", ""))));
    List<CommandResult> results = team.machine.apply(CommandFormat.decode(logged));

    assertThat(team.entries().getFirst().getReactionsCount()).isEqualTo(2);
    assertThat(ResultFormat.decode(ResultFormat.encode(results)))
        .isEqualTo(results)
        .endsWith(new AppendResult.Ended());
    return withRecords(team, logged, results);
  }

  private static byte[] withRecords(
      ConversationFixture team, byte[] logged, List<CommandResult> results) throws IOException {
    BinaryWriter all = new BinaryWriter().putBytes(logged).putBytes(ResultFormat.encode(results));
    all.putBytes(ProtoFormat.encode(team.entries().getFirst()));
    for (int table : List.of(RecordTables.TAGGED, RecordTables.DEDUP)) {
      try (ReadView view = team.machine.engine.view();
          RecordCursor records = view.records(table, null, null)) {
        while (records.next()) {
          all.putBytes(records.key()).putBytes(records.value());
        }
      }
    }
    return all.toByteArray();
  }

  private static Command like(long id, String user) {
    return react(id, user, "like");
  }

  private static Command react(long id, String user, String kind) {
    return step(
        MessageChange.newBuilder()
            .setSequenceId(id)
            .setReaction(ReactionChange.newBuilder().setKind(kind).setUser(user(user))));
  }

  private static IdentifierValue user(String name) {
    return IdentifierValue.newBuilder().setStringValue(name).build();
  }

  private static Command step(MessageChange.Builder change) {
    return write(
        w -> w.setStep(ConversationStep.newBuilder().setUpdate(change).setRoomBytes(4_000)));
  }

  /** The message of each record. */
  private List<Long> reactedIds() throws IOException {
    List<Long> ids = new ArrayList<>();
    try (ReadView view = team.machine.engine.view();
        RecordCursor records =
            ReactionRecords.scan(
                view, TEAM, ReactionRecords.first(0), ReactionRecords.first(Long.MAX_VALUE))) {
      while (records.next()) {
        ids.add(ReactionRecords.idOf(ReactionRecords.place(TEAM, records.key())));
      }
    }
    return ids;
  }
}
