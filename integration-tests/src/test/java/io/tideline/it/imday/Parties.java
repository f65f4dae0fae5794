package io.tideline.it.imday;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.AccessClient;
import io.tideline.client.ErrorCode;
import io.tideline.client.IssuerSettings;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.Role;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.server.tls.TestCertificates;
import io.tideline.tools.im.Im;
import io.tideline.tools.im.ImReader;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Assertions;

/**
 * Who calls the node during a day: the application server with its account, and devices with the
 * tokens that it signs. Used by one thread; what it hands out is thread-safe.
 */
final class Parties implements AutoCloseable {

  /** Of most tokens. Signatures of hundreds of devices would else take the cores from the day. */
  private static final Duration TTL = Duration.ofMinutes(15);

  /** Of those of every fiftieth device, so that also the shortest day renews some. */
  private static final Duration SHORT_TTL = Duration.ofSeconds(4);

  private static final int SHORT_TTL_EVERY = 50;

  /** A day passes in a minute, and devices ask that much more often than real ones. */
  private static final int CALLS_PER_SECOND = 10_000;

  private final TidelineClient application;

  /** Has no credentials. All devices share it: a handshake each after each kill takes too long. */
  private final TidelineClient connection;

  private final UserTokenSigner signer;
  private final Set<String> shownTokens = ConcurrentHashMap.newKeySet();
  private int readers;

  /** Makes the stores, the account and the issuer. */
  Parties(String endpoint, TestCertificates certificates, Duration inboxTtl, Duration deadline) {
    Supplier<TidelineClientBuilder> client =
        () ->
            TidelineClient.builder()
                .addresses(endpoint)
                .deadline(deadline)
                .tls(TlsOptions.trusting(certificates.ca()));
    IssuerKeyPair key = IssuerKeyPair.generate();
    try (TidelineClient admin =
        client.get().tls(TlsOptions.folder(certificates.account("admin"))).build()) {
      new Im(admin).createStores(inboxTtl);
      AccessClient access = admin.access();
      access.createIssuer(
          "app",
          IssuerSettings.builder()
              .addKey("1", key.publicPem())
              .policy(Im.POLICY)
              .callsPerSecond(CALLS_PER_SECOND)
              .burst(CALLS_PER_SECOND)
              .build());
      access.createAccount("chat", AccountKind.SERVICE, List.of(Grant.on("im_*", Role.EDITOR)));
      application =
          client.get().token(access.createToken("chat", "", Duration.ZERO).token()).build();
    }
    connection = client.get().build();
    signer = UserTokenSigner.of(certificates.clusterId(), "app.1", key.privatePem());
  }

  TidelineClient application() {
    return application;
  }

  /** One more device of a user, with tokens that no other has. */
  ImReader reader(String user, Duration deadline) {
    Supplier<String> tokens =
        signer.renewing(user, readers++ % SHORT_TTL_EVERY == 0 ? SHORT_TTL : TTL);
    Supplier<String> noted =
        () -> {
          String token = tokens.get();
          shownTokens.add(token);
          return token;
        };
    return new ImReader(connection.withToken(noted).withDeadline(deadline), user);
  }

  /** Fails if the day could have passed without tokens, or without renewing any. */
  void requireTokensCounted() {
    assertThat(shownTokens).as("tokens of %d readers", readers).hasSizeGreaterThan(readers);
    assertThat(refusal(connection)).isEqualTo(ErrorCode.UNAUTHENTICATED);
    assertThat(refusal(connection.withToken(signer.renewing("ana", TTL))))
        .isEqualTo(ErrorCode.PERMISSION_DENIED);
    System.out.printf("%,d readers have shown %,d tokens%n", readers, shownTokens.size());
  }

  private static ErrorCode refusal(TidelineClient client) {
    return Assertions.assertThrows(
            TidelineException.class, () -> client.head(TimelineKey.of("im_inboxes", "bob")))
        .code();
  }

  @Override
  public void close() {
    application.close();
    connection.close();
  }
}
