package io.tideline.server.formats;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.DescribeStoreResponse;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.QueryMembersResponse;
import io.tideline.proto.v1.RosterMember;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.TextFolding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * This version goes on where each released one was killed, and answers as that one did.
 *
 * <p>An archive has the data directory of a node, and the calls that the node answered after the
 * copy was taken: reads, old tokens, repeated and new writes. So it needs no code of its own. A
 * line of that dialogue is caller, method, request and reply, with tabs between them.
 *
 * <p>{@code -Dtideline.archive=VERSION} first makes that archive, by {@link ArchiveMaker}, and
 * keeps its {@link SampleRepository} as well.
 */
final class UpgradeTest {

  static final String DATA = "data";
  static final String HDD = "hdd";
  static final String BACKUPS = "backups";
  static final String DIALOGUE = "dialogue.tsv";

  /** The clock of every dialogue stands at this time, so nothing in an archive expires. */
  static final Instant NOW = Instant.parse("2025-01-01T12:00:00Z");

  private static final Path ARCHIVES = Path.of("src/test/resources/upgrade");

  private static final Path REPOSITORIES = ARCHIVES.resolve("backups");

  /** Every clone has all archives for ever. */
  private static final long ARCHIVE_BYTES_MAX = 300 << 10;

  /**
   * Fields of replies that may differ: positions in the log, which a start moves, and scores, which
   * change when an index is built again. A field that older versions did not send belongs here too.
   */
  private static final Set<String> NOT_COMPARED =
      Set.of(
          "session_token",
          "position",
          "score",
          "folding",
          "trimmed_until_time_ms",
          "skipped_ids",
          "restored");

  @BeforeAll
  static void makeArchiveIfAsked(@TempDir Path scratch) throws Exception {
    String version = System.getProperty("tideline.archive");
    if (version != null) {
      Path backups = scratch.resolve(BACKUPS);
      SampleRepository.make(backups, scratch.resolve("backed-up"));
      Archive.of(scratch, BACKUPS)
          .writeTo(Files.createDirectories(REPOSITORIES).resolve(version + ".zip"));
      ArchiveMaker.make(ARCHIVES.resolve(version + ".zip"), backups, scratch);
    }
  }

  static List<Path> archives() throws IOException {
    return zips(ARCHIVES);
  }

  static List<Path> repositories() throws IOException {
    return zips(REPOSITORIES);
  }

  private static List<Path> zips(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(file -> file.toString().endsWith(".zip")).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("archives")
  void dataOfAReleaseGivesTheAnswersOfThatRelease(Path archive, @TempDir Path directory)
      throws Exception {
    assertThat(Files.size(archive)).isLessThan(ARCHIVE_BYTES_MAX);
    Archive.unpack(archive, directory);
    List<String> dialogue = Files.readAllLines(directory.resolve(DIALOGUE));
    assertThat(dialogue).isNotEmpty();

    try (SampleNode node =
        new SampleNode(
            directory.resolve(DATA), directory.resolve("certs"), InstantSource.fixed(NOW))) {
      for (String line : dialogue) {
        List<String> parts = Splitter.on('\t').splitToList(line);
        String method = parts.get(1);
        Message reply = node.call(parts.get(0), method, parts.get(2));
        assertThat(text(reply))
            .as("%s: %s { %s }", archive, method, parts.get(2))
            .isEqualTo(text(asToday(SampleNode.reply(method, parts.get(3)))));
        if (reply instanceof SyncInboxResponse page) {
          assertThat(deletions(page))
              .containsAll(deletions((SyncInboxResponse) SampleNode.reply(method, parts.get(3))))
              .allMatch(event -> event.getSequenceId() == 1, "is of the hidden message");
        }
      }
      assertMonotonicIdsGoOn(node);
    }
  }

  @ParameterizedTest
  @MethodSource("repositories")
  void backupsOfAReleaseAreRestored(Path archive, @TempDir Path directory) throws Exception {
    assertThat(Files.size(archive)).isLessThan(ARCHIVE_BYTES_MAX);
    Archive.unpack(archive, directory);
    try (SampleNode node =
        new SampleNode(
            directory.resolve(DATA), directory.resolve("certs"), InstantSource.fixed(NOW))) {
      var _ =
          node.call(SampleNode.ADMIN, "Restore", "target: '" + directory.resolve(BACKUPS) + "'");
      SampleRepository.assertRestored(node);
    }
  }

  @Test
  void aTextFieldOfTheFirstReleaseFoldsOnlyWhenItsOwnerSaysSo(@TempDir Path directory)
      throws Exception {
    Archive.unpack(ARCHIVES.resolve("0.2.0.zip"), directory);
    try (SampleNode node =
        new SampleNode(
            directory.resolve(DATA), directory.resolve("certs"), InstantSource.fixed(NOW))) {
      String message = " message { fields { key: 'text' value { string_value: 'Crêpe' } } }";
      var _ = node.call(SampleNode.ADMIN, "Append", ArchiveMaker.at("dense", "new") + message);
      IndexSchema described =
          ((DescribeStoreResponse) node.call(SampleNode.ADMIN, "DescribeStore", "name: 'dense'"))
              .getStore()
              .getOptions()
              .getMessageIndex();
      assertThat(described.getFields(0).getFolding()).isEqualTo(TextFolding.TEXT_FOLDING_CASE);

      for (TextFolding sent :
          List.of(TextFolding.TEXT_FOLDING_UNSPECIFIED, TextFolding.TEXT_FOLDING_CASE)) {
        alter(
            node,
            folded(described, sent),
            folded(described, sent).toBuilder().setGeneration(sent.getNumber()).build());
        described = described.toBuilder().setGeneration(sent.getNumber()).build();
        assertThat(hits(node, "CRÊPE")).isOne();
        assertThat(hits(node, "crepe")).isZero();
      }

      alter(node, described, folded(described, TextFolding.TEXT_FOLDING_FULL));
      assertThat(hits(node, "crepe")).isOne();
    }
  }

  private static IndexSchema folded(IndexSchema schema, TextFolding folding) {
    return schema.toBuilder()
        .setFields(0, schema.getFields(0).toBuilder().setFolding(folding))
        .build();
  }

  private static void alter(SampleNode node, IndexSchema expected, IndexSchema schema)
      throws IOException {
    AlterStoreRequest.Builder alter =
        AlterStoreRequest.newBuilder()
            .setName("dense")
            .addUpdateFields("message_index")
            .setExpectedMessageIndex(expected);
    alter.getOptionsBuilder().setMessageIndex(schema);
    var _ = node.call(SampleNode.ADMIN, "AlterStore", TextFormat.printer().printToString(alter));
  }

  private static int hits(SampleNode node, String text) throws IOException {
    String request = "store: 'dense' query { match { field: 'text' text: '" + text + "' } }";
    return ((SearchMessagesResponse) node.call(SampleNode.ADMIN, "SearchMessages", request))
        .getHitsCount();
  }

  /** No dialogue can have this: such ids come from positions in the log. */
  private static void assertMonotonicIdsGoOn(SampleNode node) throws IOException {
    String timeline = ArchiveMaker.at("monotonic", "z-log");
    ScanResponse before = (ScanResponse) node.call(SampleNode.ADMIN, "Scan", timeline);
    long last = before.getEntriesList().getLast().getSequenceId();
    String append = timeline + " message { fields { key: 'n' value { int64_value: 1 } } }";
    AppendResponse next = (AppendResponse) node.call(SampleNode.ADMIN, "Append", append);
    assertThat(next.getPreviousSequenceId()).isEqualTo(last);
    assertThat(next.getSequenceId()).isGreaterThan(last);
  }

  /** Up to 0.7, a roster repeated the shared fields among a member's own. */
  private static Message asToday(Message kept) {
    if (!(kept instanceof QueryMembersResponse roster)) {
      return kept;
    }
    QueryMembersResponse.Builder today = roster.toBuilder();
    for (RosterMember.Builder member : today.getMembersBuilderList()) {
      member
          .getShared()
          .getFieldsMap()
          .keySet()
          .forEach(name -> member.getFieldsBuilder().removeFields(name));
    }
    return today.build();
  }

  private static String text(Message reply) {
    return TextFormat.printer()
        .printToString(
            compared(reply instanceof SyncInboxResponse page ? byConversation(page) : reply));
  }

  /**
   * A device is promised no order between conversations. Releases before 0.8 sent no DELETED for
   * what its user has hidden, so {@link #deletions} compares those apart.
   */
  private static SyncInboxResponse byConversation(SyncInboxResponse page) {
    return page.toBuilder()
        .clearEvents()
        .addAllEvents(
            page.getEventsList().stream()
                .filter(event -> !deletions(page).contains(event))
                .sorted(Comparator.comparing(event -> event.getConversation().toString()))
                .toList())
        .build();
  }

  private static List<DeviceEvent> deletions(SyncInboxResponse page) {
    return page.getEventsList().stream()
        .filter(event -> event.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_DELETED)
        .toList();
  }

  private static Message compared(Message message) {
    Message.Builder kept = message.toBuilder();
    for (FieldDescriptor field : message.getAllFields().keySet()) {
      Object value = message.getField(field);
      if (NOT_COMPARED.contains(field.getName())) {
        kept.clearField(field);
      } else if (value instanceof Message inner) {
        kept.setField(field, compared(inner));
      } else if (value instanceof List<?> list && !field.isMapField()) {
        kept.setField(
            field, list.stream().map(one -> one instanceof Message m ? compared(m) : one).toList());
      }
    }
    return kept.build();
  }
}
