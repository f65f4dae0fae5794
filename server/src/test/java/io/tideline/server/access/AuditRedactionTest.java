package io.tideline.server.access;

import static io.tideline.proto.v1.IdentifierType.IDENTIFIER_TYPE_INT64;
import static io.tideline.proto.v1.IdentifierType.IDENTIFIER_TYPE_STRING;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.AlterConsumerRequest;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.RevokeUserRequest;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.Value;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.identifier.IdentifierCodec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditRedactionTest {

  private static final InstantSource CLOCK =
      InstantSource.fixed(Instant.parse("2027-01-31T08:00:00Z"));
  private static final List<IdentifierField> SCHEMA =
      List.of(
          IdentifierField.newBuilder().setType(IDENTIFIER_TYPE_STRING).build(),
          IdentifierField.newBuilder().setType(IDENTIFIER_TYPE_INT64).build());
  private static final TimelineId ERASED = timeline("zoë \"z\"", -7);
  private static final TimelineId OTHER = timeline("ben", 1);

  @TempDir private Path directory;

  private static TimelineId timeline(String user, long folder) {
    return TimelineId.newBuilder()
        .addFields(IdentifierValue.newBuilder().setStringValue(user))
        .addFields(IdentifierValue.newBuilder().setInt64Value(folder))
        .build();
  }

  private static AuditLine read(String store) {
    AuditLine line =
        line(
            "TimelineService/Heads",
            HeadsRequest.newBuilder().addTimelines(ERASED).addTimelines(OTHER).build());
    line.addStore(store);
    return line;
  }

  private static AuditLine line(String method, Message request) {
    return new AuditLine("ops", "127.0.0.1", method)
        .withRequest(PublicMethods.ruleOf(method).audit(), request);
  }

  private static AuditLine split(TimelineId point) {
    return line(
        "AdminService/SplitPartition",
        SplitPartitionRequest.newBuilder().setPartitionId(4).setSplitPoint(point).build());
  }

  @Test
  void linesStayWithoutTheErasedIdentifier() throws Exception {
    String whole = read("mail").toJson(CLOCK.instant());
    Path older = directory.resolve("2027-01-30.jsonl");
    Files.writeString(older, whole.substring(0, whole.indexOf("ben")) + "\n" + whole);
    AuditLine erase =
        line(
            "ErasureService/Erase",
            EraseRequest.newBuilder().setStore("mail").addTimelines(ERASED).build());
    byte[] key = IdentifierCodec.encode(ERASED.getFieldsList());

    try (AuditLog log =
        AuditLog.open(directory, Duration.ZERO, CLOCK, CLOCK, MonotonicClock.SYSTEM)) {
      for (AuditLine line :
          List.of(read("mail"), read("other"), split(ERASED), split(OTHER), erase)) {
        log.write(log.begin(line, AuditLog.Room.MANAGE));
      }
      new AuditRedaction(directory, log)
          .redact("mail", Set.of(), SCHEMA, other -> Arrays.equals(other, key));
      log.write(log.begin(split(OTHER), AuditLog.Room.MANAGE));
    }

    List<String> lines = Files.readAllLines(directory.resolve("2027-01-31.jsonl"));
    assertThat(lines).hasSize(6);
    assertThat(lines.get(0))
        .isEqualTo(whole.strip().replaceFirst("\\[\"zo.*?\"-7\"]", "[]"))
        .doesNotContain("zo");
    assertThat(lines.get(1)).isEqualTo(read("other").toJson(CLOCK.instant()).strip());
    assertThat(lines.get(2)).contains("partition_id: 4 split_point { erased }");
    assertThat(lines.get(3)).contains("ben").isEqualTo(lines.get(5));
    assertThat(lines.get(4)).contains("timelines: 1 prefixes: 0").doesNotContain("zo");
    assertThat(Files.readAllLines(older)).hasSize(2).noneMatch(line -> line.contains("zo"));
    try (Stream<Path> files = Files.list(directory)) {
      assertThat(files).hasSize(2);
    }
  }

  @Test
  void anErasedUserLeavesAsTheCallerAndFromTheRevocationsOfEarlierReleases() {
    byte[] key = IdentifierCodec.encodePrefix(ERASED.getFieldsList().subList(0, 1));
    RedactedLines lines =
        new RedactedLines("inboxes", Set.of("chat"), SCHEMA, other -> Arrays.equals(other, key));

    for (String user : List.of(ERASED.getFields(0).getStringValue(), "ben")) {
      AuditLine call = new AuditLine("user:app/" + user, "::1", "AccessService/DescribeCaller");
      AuditLine revocation = new AuditLine("ops", "::1", "AccessService/RevokeUser");
      var request = RevokeUserRequest.newBuilder().setIssuer("app").setUser(user).build();
      revocation.put(
          "request", TextFormat.printer().emittingSingleLine(true).printToString(request).strip());
      for (AuditLine line : List.of(call, revocation)) {
        String written = line.toJson(Instant.EPOCH).strip();
        if (user.equals("ben")) {
          assertThat(lines.apply(written)).isEqualTo(written);
        } else {
          assertThat(lines.apply(written)).contains("app").doesNotContain("zo");
        }
      }
    }
  }

  @Test
  void theLineOfARemovalOfCursorsLacksTheReader() {
    var request = RemoveCursorsRequest.newBuilder().setReader("ana").setAllTimelines(true).build();
    AuditLine line = line("CursorService/RemoveCursors", request);

    assertThat(line.toJson(Instant.EPOCH)).contains("all_timelines").doesNotContain("ana");
  }

  @Test
  void theLineOfALoadLacksWhatIsLoaded() {
    LoadTimelinesRequest.Builder request = LoadTimelinesRequest.newBuilder();
    request.addPiecesBuilder().addCursorsBuilder().setReader("ana");
    AuditLine line = line("HistoryService/LoadTimelines", request.build());

    assertThat(line.toJson(Instant.EPOCH)).contains("pieces: 1").doesNotContain("ana");
  }

  @Test
  void theLineOfASkipLacksTheContentOfItsEvent() {
    AlterConsumerRequest.Builder request = AlterConsumerRequest.newBuilder();
    ChangeEvent.Builder skip = request.getSkipBuilder().setTimeline(OTHER).setReader("ana");
    skip.getEntryBuilder().getMessageBuilder().putFields("secret", Value.getDefaultInstance());
    skip.getMetaBuilder().putFields("secret", Value.getDefaultInstance());

    assertThat(line("ConsumerService/AlterConsumer", request.build()).toJson(Instant.EPOCH))
        .contains("ben")
        .doesNotContain("ana", "secret");
  }

  @Test
  void anErasedUserLeavesOnlyTheLinesOfTheirMessenger() {
    ChangeMembersRequest join =
        ChangeMembersRequest.newBuilder()
            .setTimeline(ERASED)
            .addJoin(OTHER.getFields(0))
            .addJoin(ERASED.getFields(0))
            .build();
    AuditLine own = line("MemberService/ChangeMembers", join);
    own.addStore("chat");
    String written = own.toJson(Instant.EPOCH).strip();
    String ofAnother = written.replace("chat", "other");

    assertThat(withoutTheUser().apply(written))
        .contains("\"users\":[\"ben\",\"\"]")
        .as("a conversation of the same name")
        .contains("\"timelines\":[[\"zo");
    assertThat(withoutTheUser().apply(ofAnother)).isEqualTo(ofAnother);
  }

  @Test
  void anErasedUserLeavesTheListsThatRelease06WroteAsTimelines() {
    String line =
        """
        {"method":"MemberService/ChangeConversation","stores":["chat"],"timelines":[["team"],["ben",%s]]}""";

    assertThat(withoutTheUser().apply(line.formatted("\"zo\\u00EB \\\"z\\\"\"")))
        .isEqualTo(line.formatted("\"\""));
  }

  @Test
  void namesThatNoStoreCanHaveDoNotStopAnErasure() {
    String line =
        """
        {"stores":["chat","inboxes"],"timelines":[[""],["%s"],["ben","x"]],"users":[""]}"""
            .formatted("a".repeat(5_000));

    assertThat(withoutTheUser().apply(line)).isEqualTo(line);
  }

  private static RedactedLines withoutTheUser() {
    byte[] user = IdentifierCodec.encodePrefix(List.of(ERASED.getFields(0)));
    return new RedactedLines("inboxes", Set.of("chat"), SCHEMA, key -> Arrays.equals(key, user));
  }
}
