package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ACCOUNT_ALREADY_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CREDENTIAL_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_RATE_LIMITED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNKNOWN_ENUM_VALUE;
import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_MONITOR;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.proto.v1.Right.RIGHT_SECURE;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.detail;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.scan;
import static io.tideline.server.access.Callers.service;
import static io.tideline.server.access.Callers.tail;
import static io.tideline.server.access.Callers.timelines;
import static io.tideline.server.access.Callers.token;
import static io.tideline.server.access.Callers.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.tideline.proto.v1.AccessMode;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.Account;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.AccountLimits;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.AlterAccountRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchReadRequest;
import io.tideline.proto.v1.BatchReadResponse;
import io.tideline.proto.v1.CreateAccountRequest;
import io.tideline.proto.v1.DescribeCallerRequest;
import io.tideline.proto.v1.DropAccountRequest;
import io.tideline.proto.v1.EnforceAccessRequest;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.FanOutTarget;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.GetHeatMapRequest;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.HotRange;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.ListAccountsRequest;
import io.tideline.proto.v1.ListHotTimelinesRequest;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.MetaScope;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.Read;
import io.tideline.proto.v1.ReadResult;
import io.tideline.proto.v1.RevokeTokenRequest;
import io.tideline.proto.v1.Right;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchScope;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UpdateMetaRequest;
import io.tideline.proto.v1.UpdateMode;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.server.Transient;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import io.tideline.server.service.multiplex.TestStream;
import io.tideline.server.tls.CertificateFolder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Accounts, tokens and limits on one node that enforces rights. */
final class AccountsTest {
  private static final AtomicLong AHEAD_MILLIS = new AtomicLong();
  private static final InstantSource CLOCK =
      () -> InstantSource.system().instant().plusMillis(AHEAD_MILLIS.get());

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    node = callers.start(directory.resolve("data"), CLOCK);
    IndexSchema index =
        IndexSchema.newBuilder()
            .addFields(
                IndexField.newBuilder()
                    .setName("text")
                    .setType(IndexFieldType.INDEX_FIELD_TYPE_KEYWORD))
            .build();
    StoreOptions indexed =
        StoreOptions.newBuilder().setMessageIndex(index).setMetaIndex(index).build();
    node.createStore("im", indexed);
    node.createStore("secret", indexed);
  }

  @AfterAll
  static void stop() {
    callers.close();
    node.close();
  }

  @Test
  void onlyTheWholeTokenOpens() {
    String token = service(node, "exact", on("im", RIGHT_READ));
    String other = service(node, "another");
    int secret = "tl_".length() + 12;

    assertThat(scan(callers.bearer(node, token), "im")).isZero();
    for (String wrong :
        List.of(
            token.substring(0, secret) + other.substring(secret),
            token.substring(0, token.length() - 1),
            token + "0",
            Tokens.id(token),
            "x".repeat(token.length()))) {
      assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(callers.bearer(node, wrong), "im"));
    }
    assertRefused(
        ERROR_REASON_UNAUTHENTICATED,
        () -> scan(with(callers.stranger(node), "authorization", token), "im"));
  }

  @Test
  void operationsShowTheirValuesOnlyToThoseWhoMayRead() {
    FieldOperation.Builder peek = FieldOperation.newBuilder();
    peek.getSetIfAbsentBuilder().setStringValue("");
    node.createStore("counted", StoreOptions.getDefaultInstance());
    UpdateRequest entry =
        UpdateRequest.newBuilder()
            .setStore("counted")
            .setTimeline(TestNode.timeline("c"))
            .setSequenceId(node.append("counted", "c", "private"))
            .putOperations("text", peek.build())
            .build();
    UpdateMetaRequest meta =
        UpdateMetaRequest.newBuilder()
            .setStore("counted")
            .setTimeline(entry.getTimeline())
            .putOperations("text", peek.build())
            .setCreateIfAbsent(true)
            .build();

    for (boolean reads : new boolean[] {false, true}) {
      String token =
          service(
              node,
              "reads-" + reads,
              on("counted", Right.RIGHT_APPEND, Right.RIGHT_EDIT),
              on(reads ? "counted" : "im", RIGHT_READ));
      Channel channel = callers.bearer(node, token);
      assertThat(timelines(channel).update(entry).hasValues()).isEqualTo(reads);
      assertThat(MetaServiceGrpc.newBlockingStub(channel).updateMeta(meta).hasValues())
          .isEqualTo(reads);
    }
  }

  @Test
  void aModeNeedsTheRightsToDeleteAndToSeeValues() {
    node.createStore("moded", StoreOptions.getDefaultInstance());
    var metas =
        MetaServiceGrpc.newBlockingStub(
            callers.bearer(node, service(node, "appends-meta", on("moded", Right.RIGHT_APPEND))));
    FieldOperation.Builder add = FieldOperation.newBuilder();
    add.getIncrementBuilder().setInt64Value(1);
    UpdateMetaRequest.Builder request =
        UpdateMetaRequest.newBuilder()
            .setStore("moded")
            .setTimeline(TestNode.timeline("c"))
            .setMode(UpdateMode.newBuilder().setExistence(UpdateMode.Existence.EXISTENCE_OPTIONAL))
            .putOperations("n", add.build());

    assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> metas.updateMeta(request.build()));
    assertThat(metas.updateMeta(request.setOmitValues(true).build()).getRevision()).isEqualTo(1);
    request.clearOperations().getModeBuilder().setEffect(UpdateMode.Effect.EFFECT_DELETE);
    assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> metas.updateMeta(request.build()));
  }

  /** So many refusals also show that they do not end the connection. */
  @Test
  void tokenWithAnyCharacterChangedIsRefused() {
    String token = service(node, "fuzzed", on("im", RIGHT_READ));

    for (int i = 0; i < token.length(); i++) {
      for (char other : new char[] {token.charAt(i) == '0' ? '1' : '0', 'G', '%'}) {
        String wrong = token.substring(0, i) + other + token.substring(i + 1);
        assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(callers.bearer(node, wrong), "im"));
      }
    }
  }

  @Test
  void strangerHearsWhyAlsoWhileHisLargeRequestIsOnItsWay() {
    AppendRequest large = TestNode.appending("im", "c", "x".repeat(3 << 20));

    assertRefused(
        ERROR_REASON_UNAUTHENTICATED, () -> timelines(callers.stranger(node)).append(large));
  }

  @Test
  void callThatWasBegunBeforeARevocationIsRefusedWhenItsRequestComes() throws Exception {
    String token = service(node, "patient", on("", RIGHT_SECURE));
    var call =
        ClientCalls.blockingBidiStreamingCall(
            callers.bearer(node, token),
            AccessServiceGrpc.getListAccountsMethod().toBuilder()
                .setType(MethodType.BIDI_STREAMING)
                .build(),
            CallOptions.DEFAULT);
    await().until(() -> listed("patient").getTokens(0).getLastUseTimeMs() > 0);
    var _ =
        access(node.channel())
            .revokeToken(RevokeTokenRequest.newBuilder().setTokenId(Tokens.id(token)).build());

    call.write(ListAccountsRequest.getDefaultInstance());
    call.halfClose();

    assertThatThrownBy(call::read).hasMessageContaining("was revoked");
  }

  @Test
  void certificateEndsAlsoOnAConnectionThatIsOpen() throws Exception {
    service(node, "guest", on("im", RIGHT_READ));
    CertificateFolder folder = callers.certificates().folder();
    Duration life = Duration.ofMillis(AHEAD_MILLIS.get()).plusMinutes(10);
    Channel guest =
        callers.certified(
            node, folder.issue(folder.account("guest"), List.of(), Instant.now(), life).folder());
    scan(guest, "im");

    AHEAD_MILLIS.addAndGet(Duration.ofMinutes(11).toMillis());

    assertRefused(ERROR_REASON_CREDENTIAL_EXPIRED, () -> scan(guest, "im"));
  }

  @Test
  void hotTimelinesAreNamedToThoseWhoMayReadThem() {
    Channel viewer = callers.bearer(node, service(node, "viewer", on("", RIGHT_MONITOR)));
    ListHotTimelinesRequest all = ListHotTimelinesRequest.getDefaultInstance();
    BatchAppendRequest.Builder batch = BatchAppendRequest.newBuilder().setStore("im");
    for (int i = 0; i < 100; i++) {
      batch
          .addItemsBuilder()
          .setTimeline(TestNode.timeline("hot"))
          .setMessage(TestNode.message("m"));
    }
    await()
        .until(
            () -> {
              var _ = node.timelines().batchAppend(batch.build());
              return node.admin().listHotTimelines(all).getTimelinesCount() > 0;
            });

    assertThat(AdminServiceGrpc.newBlockingStub(viewer).listHotTimelines(all).getTimelinesList())
        .isEmpty();
  }

  @Test
  @Tag("slow")
  void heatMapNamesAHotTimelineOnlyToThoseWhoMayReadIt(@TempDir Path data) throws Exception {
    try (Callers own = new Callers(data);
        TestNode hot =
            own.start(data.resolve("data"), CLOCK, "partition.timeline_entries_max=20")) {
      hot.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      Channel viewer = own.bearer(hot, service(hot, "viewer", on("", RIGHT_MONITOR)));
      Channel reader =
          own.bearer(hot, service(hot, "reader", on("", RIGHT_MONITOR), on("im", RIGHT_READ)));
      BatchAppendRequest.Builder batch = BatchAppendRequest.newBuilder().setStore("im");
      for (int i = 0; i < 10; i++) {
        batch
            .addItemsBuilder()
            .setTimeline(TestNode.timeline("star"))
            .setMessage(TestNode.message("m"));
      }
      Function<Channel, HotRange> refusing =
          caller ->
              await()
                  .atMost(Duration.ofMinutes(1))
                  .until(
                      () -> {
                        var _ = Refusals.paced(() -> hot.timelines().batchAppend(batch.build()));
                        return AdminServiceGrpc.newBlockingStub(caller)
                            .getHeatMap(GetHeatMapRequest.getDefaultInstance())
                            .getHotRangesList();
                      },
                      all -> !all.isEmpty() && all.getFirst().getRefusedPerSecond() > 0)
                  .getFirst();

      assertThat(refusing.apply(reader).getTimeline()).isEqualTo(TestNode.timeline("star"));
      assertThat(refusing.apply(viewer).hasTimeline()).isFalse();
    }
  }

  @Test
  void tokenCountsBeforeTheCertificateAlsoAWrongOne() {
    String token = service(node, "proxied");

    assertRefused(
        ERROR_REASON_PERMISSION_DENIED,
        () -> scan(with(node.channel(), "authorization", "Bearer " + token), "im"));
    assertRefused(
        ERROR_REASON_UNAUTHENTICATED,
        () -> scan(with(node.channel(), "authorization", "Bearer x"), "im"));
  }

  @Test
  void certificateHasTheRightsOfItsAccountWhileThereIsOne() {
    Channel ana = callers.certified(node, callers.certificates().account("ana"));
    assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(ana, "im"));

    service(node, "ana", on("im", RIGHT_READ));
    assertThat(scan(ana, "im")).isZero();
    assertThat(assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> scan(ana, "secret")).getLimit())
        .isEqualTo("read");

    var _ =
        access(node.channel()).dropAccount(DropAccountRequest.newBuilder().setName("ana").build());
    assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(ana, "im"));
  }

  @Test
  void tokenOfADroppedAccountDoesNotOpenANewOneOfItsName() {
    String old = service(node, "again", on("im", RIGHT_READ));
    var _ =
        access(node.channel())
            .dropAccount(DropAccountRequest.newBuilder().setName("again").build());
    service(node, "again", on("im", RIGHT_READ));

    assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(callers.bearer(node, old), "im"));
  }

  @Test
  void fanOutNeedsTheRightOnItsConversationTooAndWritesNothingWithout() {
    Channel writer = callers.bearer(node, service(node, "fans", on("im", RIGHT_APPEND)));
    FanOutRequest request =
        FanOutRequest.newBuilder()
            .setMessageKey("k")
            .setMessage(TestNode.message("m"))
            .setConversation(
                FanOutTarget.newBuilder().setStore("secret").setTimeline(TestNode.timeline("c")))
            .setInboxStore("im")
            .addInboxes(TestNode.timeline("inbox"))
            .build();

    ErrorDetail why =
        assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> timelines(writer).fanOut(request));

    assertThat(why.getStore()).isEqualTo("secret");
    assertThat(node.scanned("im", "inbox") + node.scanned("secret", "c")).isZero();
  }

  @Test
  void searchNeedsTheRightOnTheStoreOfItsScopeToo() {
    Channel reader = callers.bearer(node, service(node, "seeks", on("im", RIGHT_READ)));
    SearchMessagesRequest request =
        SearchMessagesRequest.newBuilder()
            .setStore("im")
            .setAllowPartial(true)
            .setScope(SearchScope.newBuilder().setMeta(MetaScope.newBuilder().setStore("secret")))
            .build();

    ErrorDetail why =
        assertRefused(
            ERROR_REASON_PERMISSION_DENIED,
            () -> SearchServiceGrpc.newBlockingStub(reader).searchMessages(request));

    assertThat(why.getStore()).isEqualTo("secret");
  }

  @Test
  void listOfStoresHasThoseWithARight() {
    Channel writer = callers.bearer(node, service(node, "lists", on("i*", RIGHT_APPEND)));

    assertThat(
            StoreServiceGrpc.newBlockingStub(writer)
                .listStores(ListStoresRequest.getDefaultInstance())
                .getStoresList())
        .extracting(Store::getName)
        .containsExactly("im");
  }

  @Test
  void tokenEndsInTimeAndItsTailGetsNothingAfterThat() {
    service(node, "brief", on("im", RIGHT_READ));
    Channel brief = callers.bearer(node, token(node, "brief", Duration.ofMinutes(10).toMillis()));
    Iterator<TailResponse> tail = tail(brief, "im", "brief");
    node.append("im", "brief", "before");
    assertThat(tail.next().getEntries().getEntriesCount()).isOne();

    AHEAD_MILLIS.addAndGet(Duration.ofMinutes(11).toMillis());
    node.append("im", "brief", "after");

    assertRefused(ERROR_REASON_CREDENTIAL_EXPIRED, tail::next);
    assertRefused(ERROR_REASON_CREDENTIAL_EXPIRED, () -> scan(brief, "im"));
  }

  @Test
  void useOfATokenIsNoted() {
    Channel user = callers.bearer(node, service(node, "noted", on("im", RIGHT_READ)));
    assertThat(listed("noted").getTokens(0).getLastUseTimeMs()).isZero();

    scan(user, "im");

    await().until(() -> listed("noted").getTokens(0).getLastUseTimeMs() > 0);
  }

  @Test
  void accountsSurviveARestartFromTablesAndFromTheLog(@TempDir Path own) throws Exception {
    try (Callers others = new Callers(own)) {
      restart(others, own.resolve("data"));
    }
  }

  private static void restart(Callers others, Path data) throws Exception {
    String kept;
    String revoked;
    String late;
    try (TestNode first = others.start(data, CLOCK)) {
      kept = service(first, "kept", on("", RIGHT_MONITOR));
      revoked = service(first, "gone", on("", RIGHT_MONITOR));
      var _ =
          access(first.channel())
              .dropAccount(DropAccountRequest.newBuilder().setName("gone").build());
      var _ =
          access(first.channel())
              .enforceAccess(EnforceAccessRequest.newBuilder().setEnforce(true).build());
      var _ = first.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
      late = token(first, "kept", 0);
    }
    try (TestNode second = others.start(data, CLOCK, "security.mode=observe")) {
      DescribeCallerRequest who = DescribeCallerRequest.getDefaultInstance();
      assertThat(access(second.channel()).describeCaller(who).getMode())
          .isEqualTo(AccessMode.ACCESS_MODE_ENFORCE);
      for (String token : List.of(kept, late)) {
        assertThat(access(others.bearer(second, token)).describeCaller(who).getGrantsList())
            .containsExactly(on("", RIGHT_MONITOR));
      }
      assertRefused(
          ERROR_REASON_UNAUTHENTICATED,
          () -> access(others.bearer(second, revoked)).describeCaller(who));
    }
  }

  @Test
  void wrongAccountsNeverReachTheCatalog() {
    CreateAccountRequest good =
        CreateAccountRequest.newBuilder()
            .setName("good")
            .setKind(AccountKind.ACCOUNT_KIND_PERSON)
            .build();

    assertNotCreated(ERROR_REASON_INVALID_NAME, good.toBuilder().setName("admin"));
    assertNotCreated(ERROR_REASON_INVALID_NAME, good.toBuilder().setName("node:n1"));
    assertNotCreated(ERROR_REASON_UNKNOWN_ENUM_VALUE, good.toBuilder().setKindValue(9));
    assertNotCreated(
        ERROR_REASON_UNKNOWN_ENUM_VALUE,
        good.toBuilder().addGrants(Grant.newBuilder().setStores("im").addRightsValue(99)));
    assertNotCreated(ERROR_REASON_INVALID_NAME, good.toBuilder().addGrants(on("*x", RIGHT_READ)));
    assertNotCreated(ERROR_REASON_OUT_OF_RANGE, good.toBuilder().addGrants(on("*", RIGHT_SECURE)));
    assertNotCreated(ERROR_REASON_OUT_OF_RANGE, good.toBuilder().addGrants(on("", RIGHT_READ)));
    assertNotCreated(ERROR_REASON_REQUIRED, good.toBuilder().addGrants(on("im")));
    assertNotCreated(
        ERROR_REASON_OUT_OF_RANGE,
        good.toBuilder().setLimits(AccountLimits.newBuilder().setTails(-1)));
    var _ = access(node.channel()).createAccount(good);
    assertNotCreated(ERROR_REASON_ACCOUNT_ALREADY_EXISTS, good.toBuilder());
  }

  @Test
  void nodeThatIsConfiguredToEnforceCannotBeToldToObserve() {
    assertRefused(
        ERROR_REASON_FEATURE_NOT_ACTIVE,
        () -> access(node.channel()).enforceAccess(EnforceAccessRequest.getDefaultInstance()));
  }

  @Test
  void s18AccountFarAboveItsLimitIsRefusedWithAHintAndOthersAreNot() {
    Channel greedy = callers.bearer(node, service(node, "greedy", on("im", RIGHT_READ)));
    Channel modest = callers.bearer(node, service(node, "modest", on("im", RIGHT_READ)));
    limit("greedy", AccountLimits.newBuilder().setCallsPerSecond(2));

    long began = System.nanoTime();
    int served = 0;
    for (int i = 0; i < 100; i++) {
      try {
        scan(greedy, "im");
        served++;
      } catch (StatusRuntimeException refused) {
        assertThat(detail(refused).getReason()).isEqualTo(ERROR_REASON_RATE_LIMITED);
        assertThat(detail(refused).getRetryAfterMs()).isBetween(1L, 500L);
      }
      scan(modest, "im");
    }

    int seconds = (int) Duration.ofNanos(System.nanoTime() - began).toSeconds();
    assertThat(served).isBetween(2, 2 * (seconds + 2));
  }

  @Test
  void eachReadOfABatchCountsAsACall() {
    Channel batching = callers.bearer(node, service(node, "batching", on("im", RIGHT_READ)));
    limit("batching", AccountLimits.newBuilder().setCallsPerSecond(2));
    Read read =
        Read.newBuilder()
            .setScan(ScanRequest.newBuilder().setStore("im").setTimeline(TestNode.timeline("c")))
            .build();

    BatchReadResponse reply =
        TimelineServiceGrpc.newBlockingStub(batching)
            .batchRead(
                BatchReadRequest.newBuilder()
                    .setStore("im")
                    .addAllReads(Collections.nCopies(32, read))
                    .build());

    // Slow reads earn the account a few more.
    assertThat(reply.getResultsList().subList(16, 32)).noneMatch(ReadResult::hasScan);
  }

  @Test
  void eachCallOnAStreamNeedsItsOwnRightAndValidCredentials() {
    String token = service(node, "streaming", on("im", RIGHT_READ));
    MultiplexCall allowed = TestStream.scan("im", "c");
    try (TestStream stream = TestStream.open(callers.bearer(node, token))) {
      List<MultiplexCall> calls =
          List.of(allowed, TestStream.scan("secret", "c"), TestStream.append("im", "c", "m"));
      assertThat(stream.callAll(calls))
          .extracting(reply -> reply.getError().getDetail().getReason())
          .containsExactly(
              ErrorReason.ERROR_REASON_UNSPECIFIED,
              ERROR_REASON_PERMISSION_DENIED,
              ERROR_REASON_PERMISSION_DENIED);

      var _ =
          access(node.channel())
              .revokeToken(RevokeTokenRequest.newBuilder().setTokenId(Tokens.id(token)).build());

      assertThat(stream.call(allowed).getError().getDetail().getReason())
          .isEqualTo(ERROR_REASON_UNAUTHENTICATED);
      assertThat(stream.isGoingAway()).isTrue();
    }
  }

  @Test
  void eachCallOnAStreamCountsAgainstTheLimit() {
    Channel hasty = callers.bearer(node, service(node, "hasty", on("im", RIGHT_READ)));
    limit("hasty", AccountLimits.newBuilder().setCallsPerSecond(2));
    try (TestStream stream = TestStream.open(hasty)) {
      // A slow node earns the account a few more.
      assertThat(stream.callAll(Collections.nCopies(200, TestStream.scan("im", "c"))))
          .map(MultiplexReply::getError)
          .filteredOn(error -> error.getDetail().getReason() == ERROR_REASON_RATE_LIMITED)
          .hasSizeGreaterThan(100)
          .allMatch(error -> error.getRetryPushbackMs() > 0);
    }
  }

  @Test
  void repliesCountAgainstTheLimitOfBytes() {
    node.createStore("large", SequenceMode.SEQUENCE_MODE_DENSE);
    node.append("large", "c", "x".repeat(100_000));
    Channel bulky = callers.bearer(node, service(node, "bulky", on("large", RIGHT_READ)));
    limit("bulky", AccountLimits.newBuilder().setBytesPerSecond(1_000));

    assertThat(scan(bulky, "large")).isOne();

    assertThat(assertRefused(ERROR_REASON_RATE_LIMITED, () -> scan(bulky, "large")).getLimit())
        .isEqualTo("1000 bytes a second");
  }

  @Test
  void tailsAreLimitedAndCountUntilTheyEnd() {
    String first = service(node, "tails", on("im", RIGHT_READ));
    Channel second = callers.bearer(node, token(node, "tails", 0));
    limit("tails", AccountLimits.newBuilder().setTails(1));
    Iterator<TailResponse> open = tail(callers.bearer(node, first), "im", "quiet");

    assertRefused(ERROR_REASON_RATE_LIMITED, () -> tail(second, "im", "quiet"));

    var _ =
        access(node.channel())
            .revokeToken(RevokeTokenRequest.newBuilder().setTokenId(Tokens.id(first)).build());
    assertRefused(ERROR_REASON_UNAUTHENTICATED, open::next);
    await()
        .ignoreExceptionsMatching(Transient.reasons(ErrorReason.ERROR_REASON_RATE_LIMITED))
        .until(() -> tail(second, "im", "quiet") != null);
  }

  private static void assertNotCreated(ErrorReason reason, CreateAccountRequest.Builder request) {
    assertRefused(reason, () -> access(node.channel()).createAccount(request.build()));
  }

  private static void limit(String name, AccountLimits.Builder limits) {
    var _ =
        access(node.channel())
            .alterAccount(AlterAccountRequest.newBuilder().setName(name).setLimits(limits).build());
  }

  private static Account listed(String name) {
    return access(node.channel())
        .listAccounts(ListAccountsRequest.newBuilder().setName(name).build())
        .getAccounts(0);
  }
}
