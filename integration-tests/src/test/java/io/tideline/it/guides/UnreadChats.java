package io.tideline.it.guides;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.IdentifierType;
import io.tideline.client.IssuerSettings;
import io.tideline.client.Message;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.PolicyRule;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.client.search.IndexSchema;
import io.tideline.server.node.TestNode;
import io.tideline.server.tls.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A secured node for the programs of the last release. In the timeline "room" of each store, ana
 * has written 100 messages and then bob 5, which is more than one page of a client that counts.
 *
 * <ul>
 *   <li>dense: the first 10 are recalled. As an end user, ana sees those after the second.
 *   <li>monotonic: it has an index.
 *   <li>manual: the ids are 1,000, 1,010 and so on.
 * </ul>
 */
final class UnreadChats implements AutoCloseable {

  private final TestCertificates certificates;
  private final TestNode node;
  private final TidelineClient client;
  private final Path token;

  UnreadChats(Path directory) throws Exception {
    certificates = new TestCertificates(directory.resolve("certificates"));
    node =
        TestNode.start(
            TestNode.config(directory.resolve("node"))
                .with("tls.directory=" + certificates.node("node-1")),
            InstantSource.system());
    client =
        TidelineClient.builder()
            .addresses(endpoint())
            .tls(TlsOptions.folder(certificates.account("admin")))
            .deadline(Duration.ofMinutes(1))
            .build();
    fillStores();
    token = Files.writeString(directory.resolve("token"), admitAna());
  }

  private void fillStores() {
    IndexSchema index = IndexSchema.builder().keyword("sender").text("text").build();
    for (StoreSpec.Builder store :
        List.of(
            store("dense"),
            store("monotonic").sequenceMode(SequenceMode.MONOTONIC).messageIndex(index),
            store("manual").sequenceMode(SequenceMode.MANUAL))) {
      var _ = client.stores().create(store.build());
    }
    talk(client, TimelineKey.of("dense", "room"));
    talk(client, TimelineKey.of("monotonic", "room"));
    for (int id = 1; id <= 10; id++) {
      var _ = client.recall(TimelineKey.of("dense", "room"), id, false);
    }
    for (int i = 0; i < 105; i++) {
      var _ = client.put(TimelineKey.of("manual", "room"), 1_000 + 10L * i, message(i));
    }
  }

  private String admitAna() {
    var _ =
        client
            .stores()
            .create(store("members").identifierField("room", IdentifierType.STRING).build());
    var _ =
        client
            .meta()
            .put(
                TimelineKey.of("members", "ana", "room"),
                Message.builder().put("after", 2L).build());
    IssuerKeyPair key = IssuerKeyPair.generate();
    IssuerSettings issuer =
        IssuerSettings.builder()
            .addKey("1", key.publicPem())
            .policy(
                List.of(
                    PolicyRule.member("dense", "members"),
                    PolicyRule.member("monotonic", "members")))
            .build();
    var _ = client.access().createIssuer("app", issuer);
    return UserTokenSigner.of(node.server().info().clusterId(), "app.1", key.privatePem())
        .sign("ana", Duration.ofMinutes(15));
  }

  private static StoreSpec.Builder store(String name) {
    return StoreSpec.builder(name).identifierField("name", IdentifierType.STRING);
  }

  /**
   * Appends the messages of ana and bob; the first ones singly, so that MONOTONIC ids have gaps.
   */
  private static void talk(TidelineClient client, TimelineKey room) {
    for (int i = 0; i < 5; i++) {
      var _ = client.append(room, message(i));
    }
    client
        .appendAll(IntStream.range(5, 105).mapToObj(i -> AppendItem.of(room, message(i))).toList())
        .forEach(AppendOutcome::orThrow);
  }

  private static Message message(int index) {
    return Message.builder()
        .put("sender", index < 100 ? "ana" : "bob")
        .put("text", "lunch")
        .build();
  }

  /** The command with the flags that connect it as the administrator. */
  String asAdmin(String command) {
    return connected(command) + " --certs " + certificates.account("admin");
  }

  /** The same for the end user. */
  String asAna(String command) {
    return connected(command) + " --ca " + certificates.ca() + " --token-file " + token;
  }

  private String connected(String command) {
    return command + " --output json --timeout 60s --endpoint " + endpoint();
  }

  private String endpoint() {
    return node.server().info().address().grpcAddress();
  }

  @Override
  public void close() {
    client.close();
    node.close();
  }
}
