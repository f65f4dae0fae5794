package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.tideline.manager.AccessImage;
import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.v1.AccessMode;
import io.tideline.proto.v1.Account;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.TokenInfo;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How long and how many, on a node that only observes: it lets no wrong token sign in either. */
final class SessionsTest {

  private static final String SITE = "https://localhost:7422";
  private static final long BOBS_END_MILLIS = 1_000;

  private final AtomicLong millis = new AtomicLong();
  private final String ana = Tokens.create(new SecureRandom());
  private final String bob = Tokens.create(new SecureRandom());
  private AuditLog audit;
  private Sessions sessions;
  private Attributes tls;

  @BeforeEach
  void open(@TempDir Path directory) throws Exception {
    InstantSource clock = () -> Instant.ofEpochMilli(millis.get());
    AccessImage accounts =
        AccessImage.of(
            List.of(account("ana", ana, 0), account("bob", bob, BOBS_END_MILLIS)),
            AccessRecord.getDefaultInstance());
    audit = AuditLog.open(directory, Duration.ZERO, clock, clock, () -> 0);
    var cluster =
        new Doorkeeper.Cluster("cluster", () -> accounts, _ -> {}, _ -> false, Optional::empty);
    sessions =
        new Doorkeeper(AccessMode.ACCESS_MODE_OBSERVE, cluster, clock, millis::get, audit, 0)
            .sessions();
    tls =
        Attributes.newBuilder()
            .set(
                Grpc.TRANSPORT_ATTR_SSL_SESSION,
                SSLContext.getDefault().createSSLEngine().getSession())
            .build();
  }

  @AfterEach
  void close() {
    audit.close();
  }

  @Test
  void aSessionEndsAfterItsLifetimeOrWithItsToken() {
    Session anas = signIn(ana);
    Session bobs = signIn(bob);
    assertThat(nameOf(bobs)).isEqualTo("bob");

    millis.set(Sessions.LIFETIME.toMillis() - 1);
    assertThat(nameOf(anas)).isEqualTo("ana");
    assertThat(nameOf(bobs)).isEqualTo(Caller.ANONYMOUS);
    assertThatThrownBy(() -> signIn(bob)).hasMessageContaining("ended at");

    millis.incrementAndGet();
    assertThat(nameOf(anas)).isEqualTo(Caller.ANONYMOUS);
  }

  @Test
  void oneSessionTooManyEndsOnlyTheAccountsOldest() {
    Session bobs = signIn(bob);
    List<Session> anas =
        Stream.generate(() -> signIn(ana)).limit(Sessions.PER_ACCOUNT_MAX + 1).toList();

    assertThat(nameOf(bobs)).isEqualTo("bob");
    assertThat(anas)
        .filteredOn(session -> !nameOf(session).equals("ana"))
        .containsExactly(anas.getFirst());
  }

  @Test
  void aTokenCountsOnlyOverTls() {
    assertThatThrownBy(() -> sessions.signIn("Bearer " + ana, SITE, Attributes.EMPTY))
        .hasMessageContaining("not encrypted");
  }

  @Test
  void unknownTokensShareALimitThatKeepsNoRightOneOut() {
    for (int i = 0; i < FailedSignIns.BURST; i++) {
      assertThatThrownBy(() -> signIn(Tokens.create(new SecureRandom())))
          .hasMessageContaining("unknown");
    }

    assertLimited(Tokens.create(new SecureRandom()));
    assertLimited("");
    assertThat(nameOf(signIn(ana))).isEqualTo("ana");
    assertLimited("");
  }

  @Test
  void guessesOfASecretHoldUpOnlyThatTokenAtThatAddressForASecond() {
    String guess = ana.substring(0, 15) + bob.substring(15);
    for (int i = 0; i < FailedSignIns.BURST; i++) {
      assertThatThrownBy(() -> signIn(guess)).hasMessageNotContaining("limit");
    }
    for (int i = 0; i < 100; i++) {
      assertLimited(guess);
    }

    assertLimited(ana);
    assertThat(nameOf(signIn(bob))).isEqualTo("bob");
    Attributes elsewhere =
        tls.toBuilder()
            .set(
                Grpc.TRANSPORT_ATTR_REMOTE_ADDR, InetSocketAddress.createUnresolved("127.0.0.2", 1))
            .build();
    assertThat(nameOf(sessions.signIn("Bearer " + ana, SITE, elsewhere))).isEqualTo("ana");
    millis.addAndGet(1_000);
    assertThat(nameOf(signIn(ana))).isEqualTo("ana");
  }

  private void assertLimited(String token) {
    assertThatThrownBy(() -> signIn(token))
        .isInstanceOfSatisfying(
            AccessRefusal.class,
            refusal -> {
              assertThat(refusal.reason()).isEqualTo(ErrorReason.ERROR_REASON_RATE_LIMITED);
              assertThat(refusal.retryAfterMillis()).isEqualTo(1_000);
            });
  }

  private Session signIn(String token) {
    return sessions.signIn("Bearer " + token, SITE, tls);
  }

  private String nameOf(Session session) {
    return sessions.identify(session.proof(), List.of(session.cookie()), SITE).name();
  }

  private static AccountRecord account(String name, String token, long endMillis) {
    TokenInfo.Builder info =
        TokenInfo.newBuilder().setTokenId(Tokens.id(token)).setEndTimeMs(endMillis);
    return AccountRecord.newBuilder()
        .setAccount(Account.newBuilder().setName(name).addTokens(info))
        .addTokenHashes(ByteString.copyFrom(Tokens.hash(token)))
        .build();
  }
}
