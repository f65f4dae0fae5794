package io.tideline.server.command;

import static io.tideline.server.command.ConversationFixture.TEAM;
import static io.tideline.server.command.ConversationFixture.join;
import static io.tideline.server.command.ConversationFixture.leave;
import static io.tideline.server.command.ConversationFixture.name;
import static io.tideline.server.command.ConversationFixture.options;
import static io.tideline.server.command.ConversationFixture.write;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.testing.Golden;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationOutcome.Status;
import io.tideline.proto.internal.v1.ConversationStep;
import io.tideline.proto.internal.v1.MemberList;
import io.tideline.proto.v1.ErasedBans;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MessengerRules;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.delivery.Bans;
import io.tideline.server.command.delivery.MemberRules;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.FanOutResult;
import io.tideline.server.command.result.ResultFormat;
import io.tideline.server.service.read.StoredEntry;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a partition keeps of bans and silencings, and that logs of 0.7 replay as they were. */
final class BansTest {
  private static final byte[] OF_EVE =
      StoredEntry.ofMessage(Message.newBuilder().putFields("sender", text("eve")).build());

  @Test
  void anErasedUsersBanKeepsItsBytesAndHoldsWithinTheSameLogEntry() throws IOException {
    try (ConversationFixture team = withBan(ClusterVersion.V0_8)) {
      byte[] logged =
          CommandFormat.encode(
              new CommandBatch(2_000, List.of(erasure(), append(Command.Append.PRESENT))));
      List<CommandResult> results = team.machine.apply(CommandFormat.decode(logged));

      assertThat(ResultFormat.decode(ResultFormat.encode(results)))
          .endsWith(new AppendResult.Banned());
      assertThat(team.member("eve")).isEmpty();
      ErasedBans bans = erased(team);
      Command load = write(w -> w.setLoadErasedBans(bans));
      Golden.assertSame(
          "erased-bans-v1",
          new BinaryWriter()
              .putBytes(ResultFormat.encode(results))
              .putBytes(CommandFormat.encode(new CommandBatch(3_000, List.of(load))))
              .toByteArray());

      team.apply(step(ConversationStep.newBuilder().addUnban(name("eve"))));
      assertThat(erased(team)).isEqualTo(ErasedBans.getDefaultInstance());
    }
  }

  @Test
  void anErasedUsersSilencingKeepsItsBytesAndReturnsWithThem() throws IOException {
    try (ConversationFixture team = new ConversationFixture(ClusterVersion.V0_8)) {
      team.alter(options().setRules(rule("not { exists: 'silenced' }")));
      ConversationStep.Builder silence = ConversationStep.newBuilder();
      TextFormat.merge(
          "operations { key: 'silenced' value { set { bool_value: true } } }",
          silence.addMembersBuilder().setUser(name("eve")));
      team.apply(join("eve"), step(silence));
      ByteString silenced = team.member("eve").orElseThrow().getShared();

      team.apply(erasure());
      assertThat(Bans.areWellFormed(erased(team))).isTrue();
      Golden.assertSame("erased-silencings-v1", erased(team).toByteArray());

      team.apply(join("eve"));
      assertThat(team.member("eve").orElseThrow().getShared()).isNotEmpty().isEqualTo(silenced);
      assertThat(erased(team)).isEqualTo(ErasedBans.getDefaultInstance());
    }
  }

  @Test
  void aFanOutIsRefusedButHistoryPasses() throws IOException {
    try (ConversationFixture team = withBan(ClusterVersion.V0_8)) {
      Command fanOut =
          new Command.FanOut(
              MachineFixture.bytes("key"),
              0,
              StoredEntry.KIND_MESSAGE,
              OF_EVE,
              List.of(TEAM),
              Command.Append.PRESENT);

      assertThat(team.apply(fanOut))
          .isEqualTo(new FanOutResult(List.of(new AppendResult.Banned())));
      assertThat(team.apply(append(500))).isInstanceOf(AppendResult.Appended.class);
    }
  }

  @Test
  void aLogOf07ReplaysUnderItsOwnRules() throws IOException {
    try (ConversationFixture team = withBan(ClusterVersion.V0_7)) {
      assertThat(team.apply(append(Command.Append.PRESENT)))
          .isInstanceOf(AppendResult.Appended.class);
      team.apply(erasure());
      assertThat(team.outcome(join("eve")).getStatus()).isEqualTo(Status.DONE);

      team.alter(options().setRules(rule("not { exists: 'silenced' }")));
      ConversationStep.Builder silence = ConversationStep.newBuilder();
      TextFormat.merge(
          "operations { key: 'silenced' value { set { bool_value: true } } }",
          silence.addMembersBuilder().setUser(name("eve")));
      team.apply(step(silence));
      assertThat(team.member("eve").orElseThrow().getShared()).isNotEmpty();
      team.apply(leave("eve"));
      assertThat(team.member("eve").orElseThrow().getShared()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          admin | silenced | not { exists: 'silenced' }
          admin | silenced | or { filters { exists: 'role' } filters { not { exists: 'silenced' } } }
          admin | silenced | and { filters { exists: 'role' } filters { not { exists: 'silenced' } } }
          admin | silenced | not { or { filters { not { exists: 'role' } } filters { exists: 'silenced' } } }
          admin | ""       | exists: 'role'
          admin | ""       | or { filters { not { exists: 'role' } } filters { NOT_MUTED } }
          muted | role     | or { filters { not { exists: 'role' } } filters { NOT_MUTED } }
          """)
  void aLeaverKeepsOnlyWhatCountsAgainstThem(String role, String kept, String filter)
      throws IOException {
    String notMuted =
        "comparison { field_name: 'role' operator: COMPARISON_OPERATOR_NOT_EQUAL value { string_value: 'muted' } }";
    Message shared =
        Message.newBuilder()
            .putFields("role", text(role))
            .putFields("silenced", text("yes"))
            .build();

    Message restraints =
        MemberRules.restraints(rule(filter.replace("NOT_MUTED", notMuted)), shared);

    assertThat(String.join(" ", restraints.getFieldsMap().keySet())).isEqualTo(kept);
  }

  private static ConversationFixture withBan(ClusterVersion version) throws IOException {
    ConversationFixture team = new ConversationFixture(version);
    team.alter(options().setDelivery(options().getDelivery().toBuilder().setSenderField("sender")));
    team.apply(join("eve"), step(ConversationStep.newBuilder().addBan(name("eve"))));
    return team;
  }

  private static Command step(ConversationStep.Builder step) {
    return write(w -> w.setStep(step));
  }

  private static Command erasure() {
    MemberList.Builder eve = MemberList.newBuilder();
    eve.addMembersBuilder().setUser(name("eve")).getStateBuilder().setVersion(Long.MAX_VALUE);
    return write(w -> w.setForget(eve));
  }

  private static Command append(long timeMillis) {
    return new Command.Append(
        TEAM, new byte[0], OptionalLong.empty(), 0, StoredEntry.KIND_MESSAGE, OF_EVE, timeMillis);
  }

  private static ErasedBans erased(ConversationFixture team) throws IOException {
    try (ReadView view = team.machine.engine.view()) {
      return Bans.erased(view, TEAM);
    }
  }

  private static MessengerRules rule(String filter) throws IOException {
    return TextFormat.parse("member_filter { " + filter + " }", MessengerRules.class);
  }

  private static Value text(String text) {
    return Value.newBuilder().setStringValue(text).build();
  }
}
