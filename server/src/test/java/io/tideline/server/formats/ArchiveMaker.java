package io.tideline.server.formats;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.CreateStoreResponse;
import io.tideline.proto.v1.CreateTokenResponse;
import io.tideline.proto.v1.ListPartitionsResponse;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.server.access.IssuerKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes the archive of this version for {@link UpgradeTest}: uses every feature of a node, copies
 * its directory while it runs, and records what the node answers from then on.
 *
 * <p>Every kind of write is done twice: for the timelines "a-…" and "z-…" of round "tables", which
 * are flushed and split, and for those of round "log", which are in the log alone. A new feature
 * that stores something gets a line in {@link #write} and one in {@link #ask}.
 */
final class ArchiveMaker {

  private static final Pattern HOLE = Pattern.compile("\\?");
  private static final Duration PAUSE = Duration.ofHours(1);
  private static final List<String> STORES =
      List.of("dense", "monotonic", "manual", "brief", "cooled", "timed");
  private static final List<String> LOADED = List.of("monotonic", "half");
  private static final List<String> RESTORED = List.of("restored_tables", "restored_log");
  private static final List<String> TIMELINES = List.of("a-tables", "z-tables", "a-log", "z-log");

  private static final String INDEX =
      """
      { fields { name: 'text' type: INDEX_FIELD_TYPE_TEXT }
        fields { name: 'title' type: INDEX_FIELD_TYPE_TEXT language: 'en' }
        fields { name: 'cased' type: INDEX_FIELD_TYPE_TEXT folding: TEXT_FOLDING_CASE }
        fields { name: 'n' type: INDEX_FIELD_TYPE_LONG }
        fields { name: 'tags' type: INDEX_FIELD_TYPE_KEYWORD suffixes: true }
        fields { name: 'share' type: INDEX_FIELD_TYPE_DOUBLE }
        fields { name: 'call.n' type: INDEX_FIELD_TYPE_LONG }
        fields { name: '_tuple.i.n+s.cased+b.raw+1+id' type: INDEX_FIELD_TYPE_KEYWORD }
        fields { name: 'seen' type: INDEX_FIELD_TYPE_BOOL }
        fields { name: 'place' type: INDEX_FIELD_TYPE_GEO_POINT } }
      """;

  private static final List<String> QUERIES =
      List.of(
          "match { field: 'text' text: 'TIDE' }",
          "match { field: 'text' text: 'edited' }",
          "phrase { field: 'text' text: '潮汐' }",
          "search_box { field: 'title' text: 'cafe closed #pier' }",
          "search_box { field: 'cased' text: 'øre -ore' }",
          "suffix { field: 'tags' pattern: 'g-6' }",
          "terms { field: 'tags' values { string_value: 'tag-5' } }",
          "terms { field: 'seen' values { bool_value: true } }",
          "range { field: 'n' from { int64_value: 5 } }",
          "range { field: 'call.n' from { int64_value: 6 } }",
          "range { field: 'share' from { double_value: 5.25 } }",
          "range { field: '_tuple.i.n+s.cased+b.raw+1+id' from { string_value: 'G00000000000C.' } }",
          "geo_distance { field: 'place' center { latitude: 6 longitude: 10 } meters: 1000 }");

  private final SampleNode node;
  private final StringBuilder dialogue = new StringBuilder();
  private boolean isRecording;
  private String token = "";
  private ByteString session = ByteString.EMPTY;

  private ArchiveMaker(SampleNode node) {
    this.node = node;
  }

  /**
   * @param backups a {@link SampleRepository}
   */
  static void make(Path zip, Path backups, Path scratch) throws Exception {
    AtomicReference<Instant> now = new AtomicReference<>(UpgradeTest.NOW.minus(PAUSE));
    Path data = scratch.resolve(UpgradeTest.DATA);
    Files.createDirectory(scratch.resolve(UpgradeTest.HDD));
    try (SampleNode node =
        new SampleNode(data, scratch.resolve("certs"), () -> requireNonNull(now.get()))) {
      ArchiveMaker maker = new ArchiveMaker(node);
      long partition = maker.createStores();
      ArchivedMessenger messenger = new ArchivedMessenger(maker::call);
      messenger.create();
      messenger.write("tables");
      maker.createAccess("tables");
      maker.write("a-tables");
      maker.write("z-tables");
      maker.restore(backups, "restored_tables");
      maker.call("Erase", "store: 'restored_tables' timelines ?", SampleRepository.id("ana"));
      maker.call("DropStore", "name: 'purged'");
      maker.call("PurgeStore", "name: 'purged'");
      maker.call("SplitPartition", "partition_id: ? split_point ?", partition, id("m"));
      maker.call("FlushPartitions", "");
      now.set(UpgradeTest.NOW);
      awaitColdFiles(scratch);
      maker.changeStores();
      maker.restore(backups, "restored_log");
      maker.createAccess("log");
      maker.write("a-log");
      maker.write("z-log");
      messenger.write("log");

      Archive archive = Archive.of(scratch, UpgradeTest.DATA, UpgradeTest.HDD);
      maker.requireTablesAndLog();
      assertThat(archive.names()).as("a commit of an index").anyMatch(n -> n.contains("segments_"));
      maker.isRecording = true;
      maker.ask();
      messenger.askAndWriteOn(List.of("tables", "log"));
      maker.writeOn();
      archive.add(UpgradeTest.DIALOGUE, maker.dialogue.toString().getBytes(StandardCharsets.UTF_8));
      archive.writeTo(zip);
    }
  }

  /** Returns the partition of the store "dense". */
  private long createStores() throws IOException {
    create("monotonic", "sequence_mode: SEQUENCE_MODE_MONOTONIC retention_max_bytes: 600");
    create("manual", "sequence_mode: SEQUENCE_MODE_MANUAL annotations " + annotations("created"));
    create("brief", "sequence_mode: SEQUENCE_MODE_DENSE ttl_ms: " + PAUSE.toMillis() / 2);
    create("dropped", "sequence_mode: SEQUENCE_MODE_DENSE");
    create("purged", "sequence_mode: SEQUENCE_MODE_DENSE");
    create("half", "sequence_mode: SEQUENCE_MODE_MONOTONIC loading: 'store copy'");
    create("timed", "sequence_mode: SEQUENCE_MODE_MONOTONIC time_ids: true owned_consumers: true");
    String indexes = "message_index " + INDEX + "meta_index " + INDEX;
    create("cooled", "sequence_mode: SEQUENCE_MODE_DENSE cold_after_ms: 60000 " + indexes);
    return create("dense", "sequence_mode: SEQUENCE_MODE_DENSE " + indexes)
        .getPartitions(0)
        .getPartitionId();
  }

  private CreateStoreResponse create(String store, String options) throws IOException {
    return (CreateStoreResponse)
        call(
            "CreateStore",
            "name: '?' identifier_schema { name: 'name' type: IDENTIFIER_TYPE_STRING }"
                + " identifier_schema { name: 'number' type: IDENTIFIER_TYPE_INT64 }"
                + " identifier_schema { name: 'raw' type: IDENTIFIER_TYPE_BYTES }"
                + " options { dedup_window_ms: 86400000 ? }",
            store,
            options);
  }

  private static void awaitColdFiles(Path scratch) {
    await()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(
            () ->
                assertThat(Archive.of(scratch, UpgradeTest.DATA).names())
                    .anyMatch(name -> name.endsWith(".sst@")));
  }

  private void changeStores() throws IOException {
    call("DropStore", "name: 'dropped'");
    call("DropStore", "name: 'manual'");
    call("RecoverStore", "name: 'manual'");
    call(
        "AlterStore",
        "name: 'brief' options { retention_max_entries: 4 } update_fields: 'retention_max_entries'");
    // The store with the id 1 is the first that was created.
    for (String value : List.of("first", "second")) {
      call(
          "AlterStore",
          "name: 'monotonic' store_id: 1 options { annotations ? } update_fields: 'annotations'"
              + " expected_annotations ?",
          annotations(value),
          value.equals("first") ? "{}" : annotations("first"));
    }
  }

  private static String annotations(String value) {
    return "{ values { key: 'note' value: '" + value + "\\377' } }";
  }

  private void restore(Path backups, String name) throws IOException {
    call("Restore", "target: '?' store: '?' new_name: '?'", backups, SampleRepository.STORE, name);
  }

  private void createAccess(String name) throws IOException, GeneralSecurityException {
    call(
        "CreateAccount",
        "name: '?' kind: ACCOUNT_KIND_SERVICE grants { stores: 'dense' rights: RIGHT_READ }",
        name);
    token = ((CreateTokenResponse) call("CreateToken", "account: '?'", name)).getToken();
    call("CreateAccessKey", "account: '?' note: 'kept' ttl_ms: 86400000", name);
    KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
    keys.initialize(256);
    call(
        "CreateIssuer",
        "name: '?' keys { key_id: '1' public_key_pem: '?' }"
            + " policy { rules { store: 'dense' timelines: USER_TIMELINES_OWN } }",
        name,
        TextFormat.escapeBytes(
            ByteString.copyFromUtf8(IssuerKeys.toPem(keys.generateKeyPair().getPublic()))));
    call("RevokeUser", "issuer: '?' user: 'ana'", name);
    // These leave records of retired credentials.
    call(
        "AlterIssuer",
        "name: '?' add_keys { key_id: '2' public_key_pem: '?' }",
        name,
        TextFormat.escapeBytes(
            ByteString.copyFromUtf8(IssuerKeys.toPem(keys.generateKeyPair().getPublic()))));
    call("AlterIssuer", "name: '?' remove_key_ids: '2'", name);
    call("CreateAccount", "name: 'gone_?' kind: ACCOUNT_KIND_SERVICE", name);
    call("DropAccount", "name: 'gone_?'", name);
  }

  private void write(String timeline) throws IOException {
    String dense = at("dense", timeline);
    for (int n = 1; n <= 7; n++) {
      session = append("dense", timeline, n).getSessionToken();
      append("monotonic", timeline, n);
      append("brief", timeline, n);
      append("cooled", timeline, n);
      call("Put", "? sequence_id: ? message ?", at("manual", timeline), 10 * n - 30, message(n));
    }
    append("timed", timeline, 1);
    append("timed", timeline, 2);
    call("Put", "? sequence_id: 5 message ?", at("manual", timeline), message(8));
    call("Trim", "? through_sequence_id: 1", dense);
    update(timeline);
    call("Recall", "? sequence_id: 3 announce: true", dense);
    call("Delete", "? sequence_id: 4", dense);
    remove(timeline);
    fanOut(timeline);
    shareReceipts(timeline);
    String old = timeline + "-old";
    call(
        "Append",
        "? timed_message { message ? append_time_ms: 1000 }",
        at("monotonic", old),
        message(1));
    call(
        "FanOut",
        "message_key: 'old' timed_message { message ? append_time_ms: 2000 } inbox_store: 'monotonic' inboxes ?",
        message(2),
        id(old));
    call("PutMeta", "? fields ?", dense, message(5));
    call("UpdateMeta", "? remove_fields: 'seen'", dense);
    operate(timeline);
    for (String reader : List.of("ana", "bob")) {
      call(
          "CommitCursors",
          "store: 'dense' cursors { timeline ? reader: '?' sequence_id: 5 }",
          id(timeline),
          reader);
    }
    String bob = "store: 'dense' cursors { timeline ? reader: 'bob' sequence_id: ? } ";
    call("SetCursors", bob + "request_id: 'unread'", id(timeline), 2);
    call("CommitCursors", bob + "retry_age_ms: 1000", id(timeline), 5);
    call("CommitCursors", bob.replace("bob", "eve/phone"), id(timeline), 3);
    call(
        "RemoveCursors",
        "store: 'dense' reader: 'eve' with_devices: true timelines ?",
        id(timeline));
    call(
        "BatchPutMeta",
        "store: 'dense' request_id: 'batch' items { timeline ? fields ? }",
        id(timeline + "-batch"),
        message(1));
    for (String store : LOADED) {
      call(
          "LoadTimelines",
          "store: '?' pieces { timeline ? entries { sequence_id: 9000000000 append_time_ms: 5"
              + " kind: ENTRY_KIND_MESSAGE revision: 2 message ? } head { exists: true"
              + " last_sequence_id: 9000000009 appended_count: 7 epoch: 1 last_append_time_ms: 6 } }",
          store,
          id(timeline + "-loaded"),
          message(1));
    }
    String gone = timeline + "-gone";
    append("dense", gone, 1);
    call("PutMeta", "? fields ?", at("dense", gone), message(1));
    call("DeleteMeta", "?", at("dense", gone));
    call("DeleteTimeline", "?", at("dense", gone));
  }

  private void requireTablesAndLog() throws IOException {
    assertThat(
            ((ListPartitionsResponse) call("ListPartitions", "store: 'dense'")).getPartitionsList())
        .hasSize(2)
        .allMatch(partition -> partition.getTableFiles() > 0)
        .allMatch(partition -> partition.getAppliedIndex() > partition.getFlushedIndex());
  }

  private void ask() throws IOException {
    call("ListStores", "include_dropped: true");
    for (String store : List.of("manual", "monotonic", "cooled", "timed")) {
      call("DescribeStore", "name: '?' without_partitions: true", store);
    }
    call("ListAccounts", "");
    call("ListIssuers", "");
    for (String store : STORES) {
      pages("ListTimelines", "store: '%s' limit: 3 PAGE".formatted(store));
      for (String timeline : TIMELINES) {
        ScanResponse scan = (ScanResponse) call("Scan", "?", at(store, timeline));
        boolean hasExpired = store.equals("brief") && timeline.endsWith("tables");
        assertThat(scan.getEntriesList().isEmpty()).as("%s", scan).isEqualTo(hasExpired);
      }
    }
    for (String store : RESTORED) {
      call("ListTimelines", "store: '?'", store);
    }
    pages("ListMeta", "store: 'dense' limit: 3 PAGE");
    for (String timeline : TIMELINES) {
      pages("ListCursors", at("dense", timeline) + " limit: 1 PAGE");
      long afterFirstRound = UpgradeTest.NOW.minus(PAUSE).toEpochMilli() + 1;
      call("Scan", "? from_time_ms: ?", at("dense", timeline), afterFirstRound);
      call("Scan", "?", at("monotonic", timeline + "-old"));
      call("Scan", "? messages_only: true", at("dense", timeline));
      for (String store : LOADED) {
        ScanResponse scan = (ScanResponse) call("Scan", "?", at(store, timeline + "-loaded"));
        assertThat(scan.getEntriesList()).hasSize(1);
      }
    }
    for (String query : QUERIES) {
      assertThat(search(query).getHitsList()).as(query).isNotEmpty();
    }
    String tide = "store: 'dense' query { %s } ".formatted(QUERIES.getFirst());
    pages("SearchMessages", tide + "page { sort { field: 'n' } limit: 10 PAGE }");
    pages(
        "SearchMessages",
        tide + "page { sort { field: '_tuple.i.n+s.cased+b.raw+1+id' } limit: 10 PAGE }");
    pages("SearchMeta", tide + "page { sort { field: 'n' } limit: 3 PAGE }");
    call("Aggregate", "? index: INDEX_KIND_MESSAGES group_by { field: 'tags' }", tide);
    callAs(
        token,
        "Scan",
        "%s read { consistency: READ_CONSISTENCY_SESSION session_token: '%s' }"
            .formatted(at("dense", "z-log"), TextFormat.escapeBytes(session)));
  }

  /** Repeats old writes, which must be known, and goes on with new ones whose ids are certain. */
  private void writeOn() throws IOException {
    for (String timeline : TIMELINES) {
      assertThat(append("dense", timeline, 7).getDuplicate()).isTrue();
      assertThat(append("monotonic", timeline, 7).getDuplicate()).isTrue();
      remove(timeline);
      update(timeline);
      operate(timeline);
      fanOut(timeline);
      shareReceipts(timeline);
      for (String store : List.of("dense", "brief")) {
        assertThat(append(store, timeline, 8).getDuplicate()).isFalse();
      }
      append("dense", timeline + "-gone", 2);
      call("PutMeta", "? fields ?", at("dense", timeline + "-gone"), message(2));
    }
    // Their ids and epochs show the floors that restores and erasures have left.
    for (String store : RESTORED) {
      for (String user : SampleRepository.USERS) {
        String timeline = "store: '" + store + "' timeline " + SampleRepository.id(user);
        call("Append", "? message ?", timeline, message(1));
        call("Scan", "?", timeline);
      }
    }
    call("RecoverStore", "name: 'dropped'");
    call("FlushPartitions", "");
    for (String timeline : TIMELINES) {
      call("Scan", "?", at("dense", timeline));
      call("Scan", "?", at("monotonic", timeline));
    }
    search(QUERIES.getFirst());
  }

  private AppendResponse append(String store, String timeline, int n) throws IOException {
    return (AppendResponse)
        call("Append", "? message ? message_key: 'key-?'", at(store, timeline), message(n), n);
  }

  private void remove(String timeline) throws IOException {
    String manual = at("manual", timeline);
    call(
        "Update",
        "? sequence_id: 20 request_id: 'keep' operations { key: 'n' value { remove: true } }",
        manual);
    call("Recall", "? sequence_id: 20 keep_fields: 'text' request_id: 'keep'", manual);
    call("Delete", "? sequence_id: 30 request_id: 'first'", manual);
    call("Delete", "? sequence_id: 30 request_id: 'second'", manual);
  }

  private void update(String timeline) throws IOException {
    call(
        "Update",
        "? sequence_id: 2 set_fields { key: 'text' value { string_value: 'edited' } }"
            + " announce: true request_id: 'edit'",
        at("dense", timeline));
  }

  private void operate(String timeline) throws IOException {
    String operations =
        "request_id: 'operate' operations { key: 'views' value { increment { int64_value: 2 } } }"
            + " operations { key: 'share' value { increment { double_value: 0.25 } } }"
            + " operations { key: 'tags' value { remove_from_set { values: 'all' } } }"
            + " operations { key: 'likes' value { add_to_set { values: 'ana' } } }"
            + " operations { key: 'since' value { set_if_absent { int64_value: 3 } } }"
            + " operations { key: 'pinned' value { set { bool_value: true } } }"
            + " operations { key: 'raw' value { remove: true } }";
    call("Update", "? sequence_id: 7 announce: true ?", at("dense", timeline), operations);
    call(
        "Update",
        "? sequence_id: 7 request_id: 'paths' ?",
        at("dense", timeline),
        "operations { key: 'call.usage.cost' value { increment { double_value: 0.5 } } }"
            + " operations { key: 'views' value { increment { double_value: 0.25 } } }");
    call("UpdateMeta", "? condition { exists: 'raw' } ?", at("dense", timeline), operations);
    call("UpdateMeta", "? create_if_absent: true ?", at("monotonic", timeline), operations);
    String mode = "mode { effect: EFFECT_%s existence: EXISTENCE_OPTIONAL }";
    call(
        "Update",
        "? sequence_id: 6 ? ?",
        at("manual", timeline),
        mode.formatted("REPLACE"),
        operations);
    call(
        "Update",
        "? sequence_id: 6 ? later_request_ids: 'next' ?",
        at("manual", timeline),
        mode.formatted("MERGE"),
        "operations { key: 'views' value { increment { int64_value: 1 } } }");
    call(
        "Update",
        "? sequence_id: 7 ? request_id: 'gone'",
        at("manual", timeline),
        mode.formatted("DELETE"));
  }

  private void fanOut(String timeline) throws IOException {
    call(
        "FanOut",
        "message_key: 'fan' message ? conversation { ? } inbox_store: 'monotonic' inboxes ?",
        message(9),
        at("dense", timeline),
        id(timeline));
  }

  /** A batch with generated keys, and a fan-out with either kind of key. */
  private void shareReceipts(String timeline) throws IOException {
    String producer = (timeline + "_".repeat(16)).substring(0, 16);
    StringBuilder items = new StringBuilder();
    StringBuilder inboxes = new StringBuilder();
    for (int n = 0; n < 8; n++) {
      String target = timeline + "-inbox" + n;
      items.append(
          " items { timeline %s message_key: '%s-%d' message %s }"
              .formatted(id(target), producer, n, message(n)));
      inboxes.append(" inboxes ").append(id(target));
    }
    call("BatchAppend", "store: 'monotonic' ?", items);
    for (String key : List.of(timeline, producer + "-8")) {
      call(
          "FanOut",
          "message_key: '?' message ? inbox_store: 'monotonic' ?",
          key,
          message(9),
          inboxes);
    }
  }

  private SearchMessagesResponse search(String query) throws IOException {
    return (SearchMessagesResponse)
        call(
            "SearchMessages",
            "store: 'dense' query { ? }"
                + " page { sort { field: 'n' } limit: 100 projection { ids_only: true } }",
            query);
  }

  /** Reads all pages, of which there must be several; PAGE in the request is the token's place. */
  private void pages(String method, String request) throws IOException {
    ByteString page = ByteString.EMPTY;
    int count = 0;
    do {
      String field = "page_token: '" + TextFormat.escapeBytes(page) + "'";
      Message reply = call(method, request.replace("PAGE", field));
      page =
          (ByteString)
              reply.getField(reply.getDescriptorForType().findFieldByName("next_page_token"));
      count++;
    } while (!page.isEmpty());
    assertThat(count).as("pages of %s", request).isGreaterThan(1);
  }

  /** Calls as the administrator; each "?" of the request stands for the next of the values. */
  private Message call(String method, String request, Object... values) throws IOException {
    Iterator<Object> next = List.of(values).iterator();
    String filled =
        HOLE.matcher(request).replaceAll(_ -> Matcher.quoteReplacement(next.next().toString()));
    return callAs(SampleNode.ADMIN, method, filled);
  }

  private Message callAs(String caller, String method, String request) throws IOException {
    Message reply = node.call(caller, method, request);
    if (isRecording) {
      String answer = TextFormat.printer().emittingSingleLine(true).printToString(reply);
      dialogue.append(String.join("\t", caller, method, request, answer)).append('\n');
    }
    return reply;
  }

  static String at(String store, String timeline) {
    return "store: '" + store + "' timeline " + id(timeline);
  }

  private static String id(String timeline) {
    return "{ fields { string_value: '%s' } fields { int64_value: -7 } fields { bytes_value: '\\000\\377' } }"
        .formatted(timeline);
  }

  /** With a value of every type. */
  private static String message(int n) {
    return """
        { fields { key: 'text' value { string_value: 'Tide %1$d in the harbour 潮汐' } }
          fields { key: 'title' value { string_value: 'Cafés closing #pier' } }
          fields { key: 'cased' value { string_value: 'Øre' } }
          fields { key: 'n' value { int64_value: %1$d } }
          fields { key: 'tags' value { string_list_value { values: 'all' values: 'tag-%1$d' } } }
          fields { key: 'share' value { double_value: %1$d.5 } }
          fields { key: 'seen' value { bool_value: %2$b } }
          fields { key: 'call' value { json_value: '{"n":[%1$d,null]}' } }
          fields { key: 'raw' value { bytes_value: '\\000\\001' } }
          fields { key: 'place' value { geo_point_value { latitude: %1$d longitude: 10 } } } }
        """
        .formatted(n, n == 6)
        .replace('\n', ' ');
  }
}
