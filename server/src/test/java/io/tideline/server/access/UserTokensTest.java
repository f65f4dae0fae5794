package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CREDENTIAL_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ISSUER_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_RATE_LIMITED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.scan;
import static io.tideline.server.access.Callers.tail;
import static io.tideline.server.access.TestIssuer.encode;
import static io.tideline.server.access.TestIssuer.own;
import static io.tideline.server.access.TestIssuer.policy;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.common.hash.Hashing;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.CreateIssuerRequest;
import io.tideline.proto.v1.DropIssuerRequest;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.Issuer;
import io.tideline.proto.v1.IssuerKey;
import io.tideline.proto.v1.ListIssuersRequest;
import io.tideline.proto.v1.ListIssuersResponse;
import io.tideline.proto.v1.Policy;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UserLimits;
import io.tideline.server.Transient;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which tokens of end users count, for how long, and how often. The user "c" reads his inbox. */
final class UserTokensTest {
  private static final String INBOXES = "inboxes";
  private static final AtomicLong AHEAD_MILLIS = new AtomicLong();
  private static final InstantSource CLOCK =
      () -> InstantSource.system().instant().plusMillis(AHEAD_MILLIS.get());

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestNode node;
  private TestIssuer app;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    node = callers.start(directory.resolve("data"), CLOCK);
    node.createStore(INBOXES, SequenceMode.SEQUENCE_MODE_DENSE);
    node.append(INBOXES, "c", "hello");
  }

  @BeforeEach
  void createIssuer() {
    app = TestIssuer.create(node, "app", CLOCK, own(INBOXES));
  }

  @AfterEach
  void dropIssuer() {
    var _ =
        access(node.channel()).dropIssuer(DropIssuerRequest.newBuilder().setName("app").build());
  }

  @AfterAll
  static void stop() {
    callers.close();
    node.close();
  }

  private static int read(String token) {
    return scan(callers.bearer(node, token), INBOXES);
  }

  private static Issuer alter(AlterIssuerRequest.Builder request) {
    return access(node.channel()).alterIssuer(request.build()).getIssuer();
  }

  private static void assertInvalid(String token, String why) {
    assertThatThrownBy(() -> read(token))
        .as(why)
        .hasMessageStartingWith("UNAUTHENTICATED")
        .hasMessageContaining(why);
  }

  @Test
  void s11TokensThatAreWrongInAnyWayAreRefusedAndToldWhy() {
    String header = app.header();
    String claims = app.claims("c", 0, 60, "");
    String[] good = app.sign(header, claims).split("\\.", -1);
    String hs256 = encode(header.replace("ES256", "HS256")) + "." + good[1];
    byte[] mac =
        Hashing.hmacSha256(app.key().getPublicKeyPem().getBytes(UTF_8))
            .hashString(hs256, UTF_8)
            .asBytes();

    assertThat(read(String.join(".", good))).isOne();
    assertInvalid(encode(header.replace("ES256", "none")) + "." + good[1] + ".", "alg");
    assertInvalid(hs256 + "." + encode(mac), "alg");
    assertInvalid(app.sign(header.replace("ES256", "ES384"), claims), "alg");
    assertInvalid(
        good[0] + "." + encode(claims.replace("'c'", "'d'")) + "." + good[2], "signature is not");
    assertInvalid(good[0] + "." + good[1] + "." + encode(new byte[64]), "signature is not");
    assertInvalid(good[0] + "." + good[1] + "." + encode(new byte[71]), "not in DER");
    assertInvalid(String.join(".", good) + "==", "without padding");
    assertInvalid(String.join(".", good) + ".", "three parts");
    assertInvalid(app.withNewKey("1").token("c"), "signature is not");
    assertInvalid(app.withNewKey("2").token("c"), "no issuer has the key");
    assertInvalid(app.sign(header.replace("app.", "other."), claims), "no issuer has the key");
    assertInvalid(app.sign(header.replace("app.", ""), claims), "no kid");
    for (String name : List.of("crit", "jku", "x5u", "jwk", "x5c")) {
      assertInvalid(app.sign(header.replace("}", ",'" + name + "':['x']}"), claims), "has " + name);
    }
    assertInvalid(app.sign(header.replace("JWT", "logout+jwt"), claims), "typ");
    assertInvalid(app.sign(header, claims.replace("'aud':'", "'aud':'x")), "aud is not");
    assertInvalid(app.sign(header, claims.replace("'aud'", "'iss'")), "aud is missing");
    assertInvalid(app.sign(header, claims.replace("'iat'", "'x'")), "iat");
    assertInvalid(app.sign(header, claims.replace("}", "000}")), "exp is not a number of seconds");
    assertInvalid(app.sign(header, claims + "{}"), "one JSON object");
    assertInvalid(app.sign(header, app.claims("d", 0, 60, ",'sub':'c'")), "each name once");
    assertInvalid(app.sign(header, app.claims("c", 0, 60, ",'only':'x'")), "only");
    assertInvalid(app.sign(header, app.claims("c", 0, 0, "")), "not after");
    assertInvalid(app.sign(header, app.claims("c", 0, 86_401, "")), "ttl_max_ms");
    assertInvalid(app.sign(header, app.claims("c", 60, 120, "")), "begins at");
    assertInvalid(app.sign(header, app.claims("c", 0, 120, ",'nbf':9999999999")), "begins at");
    for (String user : List.of("", "c/phone", "c\\u0000", "\\ud800", "c".repeat(129))) {
      assertInvalid(app.token(user), "sub");
    }
    assertRefused(
        ERROR_REASON_CREDENTIAL_EXPIRED,
        () -> read(app.sign(header, app.claims("c", -90, -31, ""))));
    assertThatThrownBy(() -> scan(callers.stranger(node), INBOXES))
        .hasMessageContaining("no credentials");
  }

  @Test
  void s11TokenMayHaveTwoKibibytesAndNoMore() {
    Map<Integer, String> byLength = new HashMap<>();
    for (int filler = 1_250; filler < 1_400; filler++) {
      for (String header : List.of(app.header(), app.header() + " ")) {
        String claims = app.claims("c", 0, 60, ",'x':'" + "x".repeat(filler) + "'");
        int length = encode(header).length() + encode(claims).length() + 88;
        if (length == 2_048 || length == 2_049) {
          byLength.put(length, app.sign(header, claims));
        }
      }
    }

    assertThat(read(byLength.get(2_048))).isOne();
    assertInvalid(byLength.get(2_049), "2049 characters");
  }

  @Test
  void whatLibrariesAndClocksDoDifferentlyIsTaken() {
    String claims = app.claims("c", 0, 60, ",'jti':'1','x':{'a':[1,{}]},'y':[null,[]]");
    for (String token :
        List.of(
            app.sign(app.header().replace(",'typ':'JWT'", ""), claims),
            app.sign(app.header(), claims.replaceFirst("'aud':('[^']*')", "'aud':['web',$1]")),
            app.sign(app.header(), claims.replace(",'exp'", ".25,'exp'")),
            app.sign(app.header(), app.claims("c", 25, 86_425, "")),
            app.sign(app.header(), app.claims("c", -90, -10, "")))) {
      assertThat(read(token)).isOne();
    }
  }

  @Test
  void headersThatLibrariesAddAreIgnored() {
    String claims = app.claims("c", 0, 60, "");
    for (String added :
        List.of("'cty':'JWT'", "'x5t':'AA','x5t#S256':'AA'", "'iat':1,'own':{'jku':[null]}")) {
      assertThat(read(app.sign(app.header().replace("}", "," + added + "}"), claims))).isOne();
    }
    for (String type : List.of("jwt", "application/JWT", "at+jwt", "JOSE")) {
      assertThat(read(app.sign(app.header().replace("JWT", type), claims))).isOne();
    }
  }

  @Test
  void aPublicKeyIsTakenAsItWasSaved() {
    TestIssuer second = app.withNewKey("2");
    String pem = second.key().getPublicKeyPem();
    String saved = "\ufeffread EC key\r\n" + pem.indent(2).replace("\n", "\r\n");

    Issuer altered = alter(app.alter().addAddKeys(second.key().toBuilder().setPublicKeyPem(saved)));

    assertThat(altered.getKeys(1).getPublicKeyPem()).isEqualTo(pem);
  }

  @Test
  void onlyNarrowsThePolicyAndNeverWidensIt() {
    node.createStore("more", SequenceMode.SEQUENCE_MODE_DENSE);
    Channel narrow =
        callers.bearer(node, app.sign(app.header(), app.claims("c", 0, 60, ",'only':['more']")));

    assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> scan(narrow, "more"));
    alter(app.alter().setPolicy(policy(own(INBOXES), own("more"))));
    assertThat(scan(narrow, "more")).isZero();
    assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> scan(narrow, INBOXES));
  }

  @Test
  void s9RevocationTakesTokensOfAClockThatIsAheadAndLaterOnesCount() {
    String ahead = app.sign(app.header(), app.claims("c", 29, 120, ""));
    assertThat(read(ahead)).isOne();

    var _ = access(node.channel()).revokeUser(app.revoking("c"));

    assertInvalid(ahead, "revoked");
    AHEAD_MILLIS.addAndGet(32_000);
    assertInvalid(ahead, "revoked");
    assertThat(read(app.token("c"))).isOne();
  }

  @Test
  void callIsRefusedIfItsTokenHasEndedOrWasRevokedWhenItsRequestComes() throws Exception {
    assertLateRequestFails(
        app.sign(app.header(), app.claims("c", 0, 120, "")),
        () -> AHEAD_MILLIS.addAndGet(155_000),
        "ended at");
    assertLateRequestFails(
        app.sign(app.header(), app.claims("c", 0, 120, "")),
        () -> {
          var _ = access(node.channel()).revokeUser(app.revoking("c"));
        },
        "was revoked");
  }

  private static void assertLateRequestFails(String token, Runnable meanwhile, String message)
      throws Exception {
    Channel user = callers.bearer(node, token);
    assertThat(scan(user, INBOXES)).isOne();
    var call =
        ClientCalls.blockingBidiStreamingCall(
            user,
            TimelineServiceGrpc.getScanMethod().toBuilder()
                .setType(MethodType.BIDI_STREAMING)
                .build(),
            CallOptions.DEFAULT);
    assertThat(scan(user, INBOXES)).as("on the same connection, so the call has begun").isOne();
    meanwhile.run();

    call.write(ScanRequest.newBuilder().setStore(INBOXES).build());
    call.halfClose();

    assertThatThrownBy(call::read).hasMessageContaining(message);
  }

  @Test
  void keysAreRotatedTwoAtATime() {
    TestIssuer next = app.withNewKey("2");
    String old = app.token("c");
    String fresh = next.token("c");
    Iterator<TailResponse> tail = tail(callers.bearer(node, app.token("idle")), INBOXES, "idle");

    alter(app.alter().addAddKeys(next.key()));
    assertThat(alter(app.alter().addAddKeys(next.key())).getKeysCount())
        .as("repeated")
        .isEqualTo(2);
    assertThat(List.of(read(old), read(fresh))).containsOnly(1);
    assertRefused(
        ERROR_REASON_QUOTA_EXCEEDED,
        () -> alter(app.alter().addAddKeys(app.withNewKey("3").key())));
    assertRefused(
        ERROR_REASON_CONDITION_FAILED,
        () -> alter(app.alter().addAddKeys(app.withNewKey("2").key())));

    // Another key under the old id must not revive tokens that the node knows.
    alter(app.alter().addRemoveKeyIds("1").addAddKeys(app.withNewKey("1").key()));
    assertInvalid(old, "was removed");
    assertThat(read(fresh)).isOne();
    assertRefused(ERROR_REASON_UNAUTHENTICATED, tail::next);
  }

  @Test
  void idleTailEndsWhenThePolicyNoLongerGivesItsTimeline() {
    Channel user = callers.bearer(node, app.token("idle"));
    for (Policy changed : List.of(policy(), policy(TestIssuer.member(INBOXES)))) {
      alter(app.alter().setPolicy(policy(own(INBOXES))));
      Iterator<TailResponse> tail = tail(user, INBOXES, "idle");

      alter(app.alter().setPolicy(changed));

      assertRefused(ERROR_REASON_PERMISSION_DENIED, tail::next);
    }
  }

  @Test
  void s16TailEndsSoonAfterItsTokenWhichOpensNoOther() {
    Channel user = callers.bearer(node, app.token("late"));
    Iterator<TailResponse> tail = tail(user, INBOXES, "late");

    AHEAD_MILLIS.addAndGet((TestIssuer.TTL_SECONDS + 15) * 1_000);
    node.append(INBOXES, "late", "too late");

    assertRefused(ERROR_REASON_CREDENTIAL_EXPIRED, tail::next);
    assertRefused(ERROR_REASON_CREDENTIAL_EXPIRED, () -> tail(user, INBOXES, "late"));
  }

  @Test
  void s18UserAboveHisLimitsIsToldWhenToComeBackAndOthersFeelNothing() {
    alter(app.alter().setLimits(UserLimits.newBuilder().setCallsPerSecond(1).setBurst(5)));
    // A new token is no new allowance.
    List<String> tokens = Stream.generate(() -> app.token("c")).limit(50).toList();
    long begun = System.nanoTime();
    int served = 0;
    for (String token : tokens) {
      try {
        served += read(token);
      } catch (StatusRuntimeException refused) {
        assertThat(Callers.detail(refused).getReason()).isEqualTo(ERROR_REASON_RATE_LIMITED);
        assertThat(Callers.detail(refused).getRetryAfterMs()).isBetween(1L, 1_000L);
      }
    }

    assertThat(served)
        .isBetween(5, 5 + (int) TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun));
    var _ = tail(callers.bearer(node, app.token("other")), INBOXES, "other");
  }

  @Test
  void s18UserHasFewTailsAndGetsBackThoseThatEnd() {
    alter(app.alter().setLimits(UserLimits.newBuilder().setTails(1)));
    Channel user = callers.bearer(node, app.token("idle"));
    try (Context.CancellableContext first = Context.current().withCancellation()) {
      first.run(() -> tail(user, INBOXES, "idle"));

      ErrorDetail second =
          assertRefused(ERROR_REASON_RATE_LIMITED, () -> tail(user, INBOXES, "idle"));
      assertThat(second.getLimit()).isEqualTo("1 open tails");
    }
    await()
        .ignoreExceptionsMatching(Transient.reasons(ErrorReason.ERROR_REASON_RATE_LIMITED))
        .until(() -> tail(user, INBOXES, "idle") != null);
  }

  @Test
  void forgerGetsFewChecksAndLocksNobodyOutAtHisAddress() throws Exception {
    String known = app.token("c");
    String forged = app.forgedToken("c");
    String address = node.server().info().address().grpcAddress();
    ManagedChannel shared = callers.certificates().channel(address, null);
    ManagedChannel neighbour = callers.certificates().channel(address, null);
    try {
      assertThat(scan(bearer(neighbour, known), INBOXES)).isOne();
      ErrorDetail limited = null;
      for (int i = 0; i < 2_000 && limited == null; i++) {
        ErrorDetail told =
            Callers.detail(
                catchThrowableOfType(
                    StatusRuntimeException.class, () -> scan(bearer(shared, forged), INBOXES)));
        limited = told.getReason() == ERROR_REASON_RATE_LIMITED ? told : null;
      }

      assertThat(limited).isNotNull();
      assertThat(limited.getRetryAfterMs()).isPositive();
      assertThat(scan(bearer(shared, known), INBOXES)).isOne();
      assertThat(scan(bearer(neighbour, app.token("c")), INBOXES)).isOne();
    } finally {
      shared.shutdownNow();
      neighbour.shutdownNow();
    }
  }

  private static Channel bearer(Channel channel, String token) {
    return Callers.with(channel, "authorization", "Bearer " + token);
  }

  @Test
  void wrongIssuersAreRefusedByField() {
    CreateIssuerRequest good = CreateIssuerRequest.newBuilder().setName("new").build();
    IssuerKey key = app.key();
    String otherCurve = IssuerKeys.toPem(TestIssuer.newPair("secp384r1").getPublic());
    byte[] offCurve = IssuerKeys.parse(key.getPublicKeyPem()).orElseThrow().getEncoded();
    offCurve[offCurve.length - 1]++;
    List<String> pems =
        List.of(
            "",
            otherCurve,
            key.getPublicKeyPem().replace("PUBLIC", "PRIVATE"),
            "-----BEGIN PUBLIC KEY-----"
                + Base64.getEncoder().encodeToString(offCurve)
                + "-----END PUBLIC KEY-----");

    for (String pem : pems) {
      assertField(
          "keys[0].public_key_pem", good.toBuilder().addKeys(key.toBuilder().setPublicKeyPem(pem)));
    }
    assertField("name", good.toBuilder().setName("a.b"));
    assertField("name", good.toBuilder().setName("app"));
    assertField("keys", good.toBuilder().addKeys(key).addKeys(key).addKeys(key));
    assertField("keys[0].key_id", good.toBuilder().addKeys(key.toBuilder().setKeyId("app.1")));
    assertField("ttl_max_ms", good.toBuilder().setTtlMaxMs(999));
    assertField("limits.burst", good.toBuilder().setLimits(UserLimits.newBuilder().setBurst(0)));
    assertField(
        "limits.bytes_per_second",
        good.toBuilder().setLimits(UserLimits.newBuilder().setBytesPerSecond(0)));
    assertField("policy.rules[0].store", good.toBuilder().setPolicy(policy(own("im_*"))));
    assertField("policy.rules[1].store", good.toBuilder().setPolicy(policy(own("a"), own("a"))));
    assertField(
        "policy.rules[0].timelines",
        good.toBuilder().setPolicy(policy(own("a").toBuilder().setTimelinesValue(9).build())));
    assertField(
        "policy.rules[0].membership_store",
        good.toBuilder().setPolicy(policy(own("a").toBuilder().setMembershipStore("m").build())));
    assertField(
        "policy.rules[0].membership_store",
        good.toBuilder()
            .setPolicy(policy(TestIssuer.member("a").toBuilder().clearMembershipStore().build())));
    assertRefused(ERROR_REASON_ISSUER_NOT_FOUND, () -> alter(app.alter().setName("new")));
    assertRefused(
        ERROR_REASON_INVALID_NAME, () -> access(node.channel()).revokeUser(app.revoking("a/b")));
  }

  private static void assertField(String field, CreateIssuerRequest.Builder request) {
    StatusRuntimeException refused =
        catchThrowableOfType(
            StatusRuntimeException.class,
            () -> access(node.channel()).createIssuer(request.build()));
    assertThat(Callers.detail(refused).getField()).as("%s", refused).isEqualTo(field);
  }

  @Test
  void issuersSurviveRestartsAndHoldWhileTheNodeObserves(@TempDir Path other) throws Exception {
    Path data = other.resolve("data");
    ListIssuersRequest all = ListIssuersRequest.getDefaultInstance();
    try (Callers others = new Callers(other)) {
      TestIssuer kept;
      ListIssuersResponse before;
      List<String> revoked;
      try (TestNode first = others.start(data, CLOCK)) {
        first.createStore(INBOXES, SequenceMode.SEQUENCE_MODE_DENSE);
        kept = TestIssuer.create(first, "kept", CLOCK, own(INBOXES));
        revoked = List.of(kept.token("flushed"), kept.token("logged"));
        var admin = access(first.channel());
        var _ = admin.revokeUser(TestIssuer.create(first, "gone", CLOCK).revoking("c"));
        var _ = admin.revokeUser(kept.revoking("flushed"));
        var _ = first.admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
        var _ = admin.revokeUser(kept.revoking("logged"));
        var _ = admin.dropIssuer(DropIssuerRequest.newBuilder().setName("gone").build());
        before = admin.listIssuers(all);
      }

      try (TestNode second = others.start(data, CLOCK, "security.mode=observe")) {
        assertThat(access(second.channel()).listIssuers(all)).isEqualTo(before);
        assertThat(before.getIssuersList()).extracting(Issuer::getRevokedUsers).containsExactly(2);
        assertThat(scan(others.bearer(second, kept.token("c")), INBOXES)).isZero();
        for (String token : revoked) {
          assertRefused(
              ERROR_REASON_UNAUTHENTICATED, () -> scan(others.bearer(second, token), INBOXES));
        }
        assertRefused(
            ERROR_REASON_PERMISSION_DENIED,
            () -> scan(others.bearer(second, kept.token("d")), INBOXES));
        Channel plain = others.plainText(second);
        assertThat(scan(plain, INBOXES)).isZero();
        assertRefused(
            ERROR_REASON_UNAUTHENTICATED,
            () -> scan(Callers.with(plain, "authorization", "Bearer " + kept.token("d")), INBOXES));
      }
    }
  }
}
