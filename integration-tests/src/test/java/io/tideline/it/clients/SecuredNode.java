package io.tideline.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Identifier;
import io.tideline.client.Tail;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.NewToken;
import io.tideline.client.access.Role;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.it.harness.ClosedNode;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The node with TLS, and the tokens that the table shows to it. */
final class SecuredNode implements AutoCloseable {

  private static final Duration TOKEN_LIFE = Duration.ofHours(1);

  private final ClosedNode node;
  private final TidelineClient client;
  private final JavaDriver admin;
  private final UserTokenSigner signer;
  private final Path tokenFile;
  private final Path otherCa;
  private final List<NewToken> accountTokens = new ArrayList<>();

  SecuredNode(Path directory) throws Exception {
    node = new ClosedNode(directory, InstantSource.system());
    node.tideline("store create chat --id name");
    node.tideline("issuer create app chat:own,cursors --dir ./");
    client =
        node.client()
            .tls(TlsOptions.folder(directory.resolve("certs/accounts/admin")))
            .deadline(Driver.PATIENCE)
            .build();
    admin = new JavaDriver(client);
    signer =
        UserTokenSigner.of(
            node.certificates().clusterId(),
            "app.1",
            Files.readString(directory.resolve("app.1.pem")));
    tokenFile = directory.resolve("token");
    otherCa = new TestCertificates(directory.resolve("other-certs")).ca();
  }

  Map<String, String> placeholders() {
    return Map.of(
        "<secured>", node.endpoint(),
        "<ca>", node.certificates().ca().toString(),
        "<otherCa>", otherCa.toString(),
        "<tokenFile>", tokenFile.toString());
  }

  TestCertificates certificates() {
    return node.certificates();
  }

  Driver admin() {
    return admin;
  }

  long callsOnStreams() throws Exception {
    String name = "tideline_multiplex_calls_total ";
    String line = node.metrics().lines().filter(it -> it.startsWith(name)).findAny().orElseThrow();
    return Math.round(Double.parseDouble(line.substring(name.length())));
  }

  /** The token of a new account with this role in the store. */
  String accountToken(Role role) {
    String account = "app-" + accountTokens.size();
    var _ =
        client
            .access()
            .createAccount(account, AccountKind.SERVICE, List.of(Grant.on("chat", role)));
    accountTokens.add(client.access().createToken(account, "", TOKEN_LIFE));
    return accountTokens.getLast().token();
  }

  /** Revokes the account token before the newest, and waits until a tail with it has ended. */
  void revokeFormerToken() throws InterruptedException {
    NewToken former = accountTokens.get(accountTokens.size() - 2);
    TailSpec spec = TailSpec.builder("chat").fromFirst(Identifier.of("witness")).build();
    try (TidelineClient holder = node.client().token(former.token()).build();
        Tail witness = holder.tail(spec)) {
      assertThat(witness.next(Driver.PATIENCE)).as("the first heartbeat").isPresent();
      var _ = client.access().revokeToken(former.info().id());
      await()
          .atMost(Driver.PATIENCE)
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> witness.next(Duration.ZERO))
                      .isInstanceOf(TidelineException.class));
    }
  }

  String userToken(String user, boolean expired) {
    Duration age = expired ? TOKEN_LIFE.multipliedBy(2) : Duration.ZERO;
    return signer
        .withClock(InstantSource.offset(InstantSource.system(), age.negated()))
        .sign(user, TOKEN_LIFE);
  }

  /** Takes the token file away for longer than a client waits before it asks again. */
  void withholdToken() throws IOException {
    Path aside = Files.move(tokenFile, tokenFile.resolveSibling("withheld"));
    var _ =
        CompletableFuture.runAsync(
            () -> assertThat(aside.toFile().renameTo(tokenFile.toFile())).isTrue(),
            CompletableFuture.delayedExecutor(3, TimeUnit.SECONDS));
  }

  /** Replaces the token file in one step, because a client may read it at any time. */
  void publish(String token) throws IOException {
    Path next = Files.writeString(tokenFile.resolveSibling("next-token"), token);
    Files.move(next, tokenFile, StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public void close() {
    admin.close();
    node.close();
  }
}
