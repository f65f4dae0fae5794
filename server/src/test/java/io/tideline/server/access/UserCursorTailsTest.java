package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.server.access.TestIssuer.MEMBERSHIPS;
import static io.tideline.server.access.TestIssuer.join;
import static io.tideline.server.access.TestIssuer.member;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Refusals.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.JsonFormat;
import io.grpc.Context;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.BatchGetMetaRequest;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SetCursorsRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.proto.v1.TailCursorsResponse;
import io.tideline.server.node.TestNode;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which cursors end users may follow and set, and which meta they may read in a batch. */
final class UserCursorTailsTest {
  private static final String TALKS = "talks";
  private static final PolicyRule RECEIPTS = member(TALKS).toBuilder().setReadCursors(true).build();

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestNode node;
  private static TestIssuer plain;
  private static TestIssuer receipts;

  @BeforeAll
  static void start() throws Exception {
    InstantSource clock = InstantSource.system();
    callers = new Callers(directory);
    node = callers.start(directory.resolve("data"), clock);
    node.createStore(TALKS, SequenceMode.SEQUENCE_MODE_DENSE);
    TestIssuer.createPairs(node, MEMBERSHIPS, StoreOptions.getDefaultInstance());
    plain = TestIssuer.create(node, "plain", clock, member(TALKS));
    receipts = TestIssuer.create(node, "receipts", clock, RECEIPTS);
    for (String talk : List.of("in", "left", "foreign", "marked")) {
      for (int i = 0; i < 5; i++) {
        node.append(TALKS, talk, "words");
      }
      TestIssuer.putMeta(node, TALKS, timeline(talk), TestNode.message(talk));
      for (String reader : List.of("ana", "bob")) {
        var _ =
            CursorServiceGrpc.newBlockingStub(node.channel()).setCursors(setting(talk, reader, 2));
      }
    }
    join(node, "ana", "in", 0, null);
    join(node, "ana", "left", 0, 3L);
    join(node, "ana", "marked", 0, 3L);
  }

  @AfterAll
  static void stop() {
    callers.close();
    node.close();
  }

  private static CursorServiceGrpc.CursorServiceBlockingStub ana(TestIssuer issuer) {
    return CursorServiceGrpc.newBlockingStub(callers.bearer(node, issuer.token("ana")));
  }

  private static SetCursorsRequest setting(String talk, String reader, long id) {
    return SetCursorsRequest.newBuilder()
        .setStore(TALKS)
        .addCursors(
            Cursor.newBuilder().setTimeline(timeline(talk)).setReader(reader).setSequenceId(id))
        .build();
  }

  private static TailCursorsRequest tailing(String talk, String reader) {
    return TailCursorsRequest.newBuilder()
        .setStore(TALKS)
        .addTimelines(timeline(talk))
        .setReader(reader)
        .build();
  }

  /** The readers in a tail's first event. */
  private static List<String> tailed(TestIssuer issuer, String talk, String reader)
      throws Exception {
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      return call.call(
          () ->
              readers(
                  ana(issuer)
                      .tailCursors(tailing(talk, reader))
                      .next()
                      .getMoved()
                      .getCursorsList()));
    }
  }

  private static List<String> listed(TestIssuer issuer, String talk) {
    var request =
        ListCursorsRequest.newBuilder().setStore(TALKS).setTimeline(timeline(talk)).build();
    return readers(ana(issuer).listCursors(request).getCursorsList());
  }

  private static List<String> readers(List<Cursor> cursors) {
    return cursors.stream().map(Cursor::getReader).toList();
  }

  private static String denied(TestIssuer issuer, String talk, String reader) {
    return assertRefused(
            ERROR_REASON_PERMISSION_DENIED,
            () -> ana(issuer).tailCursors(tailing(talk, reader)).next())
        .getLimit();
  }

  @Test
  void withoutReceiptsAUserFollowsOnlyTheirOwnReaders() throws Exception {
    assertThat(tailed(plain, "in", "ana")).containsExactly("ana");
    assertThat(tailed(plain, "left", "ana")).containsExactly("ana");
    assertThat(listed(plain, "in")).containsExactly("ana");
    assertThat(denied(plain, "in", "")).isEqualTo("read_cursors");
    assertThat(denied(plain, "in", "bob")).isEqualTo("the reader");
    assertThat(denied(plain, "foreign", "ana")).isEqualTo("the timeline");
  }

  @Test
  void receiptsAreForPresentMembers() throws Exception {
    assertThat(tailed(receipts, "in", "")).containsExactly("ana", "bob");
    assertThat(listed(receipts, "in")).containsExactly("ana", "bob");
    assertThat(listed(receipts, "left")).containsExactly("ana");
    assertThat(denied(receipts, "left", "")).isEqualTo("a membership");
    assertThat(denied(receipts, "foreign", "")).isEqualTo("the timeline");
  }

  @Test
  void aTailOfAllReadersEndsWhenThePolicyWithdrawsThem() {
    TestIssuer changing = TestIssuer.create(node, "changing", InstantSource.system(), RECEIPTS);
    Iterator<TailCursorsResponse> tail = ana(changing).tailCursors(tailing("in", ""));
    assertThat(tail.next().getMoved().getCursorsCount()).isEqualTo(2);

    var alter =
        AlterIssuerRequest.newBuilder()
            .setName("changing")
            .setPolicy(TestIssuer.policy(member(TALKS)));
    var _ = AccessServiceGrpc.newBlockingStub(node.channel()).alterIssuer(alter.build());

    assertRefused(
        ERROR_REASON_PERMISSION_DENIED,
        () -> tail.forEachRemaining(event -> assertThat(event.hasHeartbeat()).isTrue()));
  }

  @Test
  void receiptsComeAsServerSentEvents() throws Exception {
    HttpRequest request =
        callers
            .visitor(node, receipts.token("ana"))
            .to("/tideline.v1.CursorService/TailCursors")
            .header("Content-Type", "application/json")
            .header("Accept", "text/event-stream")
            .POST(
                HttpRequest.BodyPublishers.ofString(JsonFormat.printer().print(tailing("in", ""))))
            .build();

    try (Stream<String> lines = callers.visitor(node, null).lines(request)) {
      assertThat(
              lines.takeWhile(line -> !line.contains("heartbeat")).filter(line -> !line.isEmpty()))
          .singleElement()
          .asString()
          .startsWith("data: {\"moved\":")
          .contains("\"reader\":\"bob\"", "\"reset\":true");
    }
  }

  @Test
  void aUserSetsTheirOwnCursorWithinTheirIds() {
    Cursor unread = ana(plain).setCursors(setting("marked", "ana", 0)).getResults(0).getCursor();
    assertThat(unread.getSequenceId()).isZero();
    assertThat(unread.getUpdateTimeMs()).isPositive();
    assertThat(
            ana(plain)
                .setCursors(setting("marked", "ana", 4))
                .getResults(0)
                .getError()
                .getDetail()
                .getLimit())
        .isEqualTo("at most 3");
    assertRefused(
        ERROR_REASON_PERMISSION_DENIED, () -> ana(receipts).setCursors(setting("in", "bob", 0)));
  }

  @Test
  void aBatchOfMetaIsForPresentMembers() {
    var metas = MetaServiceGrpc.newBlockingStub(callers.bearer(node, plain.token("ana")));
    var get = BatchGetMetaRequest.newBuilder().setStore(TALKS).addTimelines(timeline("in")).build();

    assertThat(metas.batchGetMeta(get).getResults(0).getMeta().getFields())
        .isEqualTo(TestNode.message("in"));
    for (String talk : List.of("left", "foreign")) {
      assertRefused(
          ERROR_REASON_PERMISSION_DENIED,
          () -> metas.batchGetMeta(get.toBuilder().addTimelines(timeline(talk)).build()));
    }
  }
}
