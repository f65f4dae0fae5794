package io.tideline.tools.im;

import io.tideline.client.IssuerSettings;
import io.tideline.client.MetaListSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.TidelineServer;
import io.tideline.tools.certs.Issuing;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A node in this process with the messenger's stores, and devices that keep what they saw. */
final class ImNode implements AutoCloseable {

  final TidelineClient client;
  final Im im;
  private final TidelineServer server;

  /** Null if the node is open. */
  private final @Nullable UserTokenSigner signer;

  /** An open one. */
  ImNode(Path directory, Duration inboxTtl) throws Exception {
    this(directory, inboxTtl, false);
  }

  /**
   * One on which every reader has a token of his own; {@code directory} gets certs and app.1.pem.
   */
  static ImNode closed(Path directory, Duration inboxTtl) throws Exception {
    return new ImNode(directory, inboxTtl, true);
  }

  private ImNode(Path directory, Duration inboxTtl, boolean isClosed) throws Exception {
    NodeConfig config =
        NodeConfig.defaults()
            .with(
                "node.data_directory=" + directory.resolve("data"),
                "grpc.port=0",
                "raft.port=0",
                "http.port=0",
                "log.segment_bytes=1048576",
                "memory.off_heap_bytes=134217728");
    TidelineClientBuilder builder = TidelineClient.builder();
    if (isClosed) {
      Path certs = directory.resolve("certs");
      Issuing.forLoopback(List.of("node-1"), certs, ToolContext.ofProcess());
      config = config.with("tls.directory=" + certs.resolve("nodes/node-1"));
      builder.tls(TlsOptions.folder(certs.resolve("accounts/admin")));
    }
    server = TidelineServer.start(config);
    client = builder.addresses(endpoint()).build();
    im = new Im(client);
    im.createStores(inboxTtl);
    signer = isClosed ? createIssuer(directory.resolve("app.1.pem")) : null;
  }

  private UserTokenSigner createIssuer(Path keyFile) throws IOException {
    IssuerKeyPair key = IssuerKeyPair.generate();
    Files.writeString(keyFile, key.privatePem());
    IssuerSettings app =
        IssuerSettings.builder().addKey("1", key.publicPem()).policy(Im.POLICY).build();
    String clusterId = client.access().createIssuer("app", app).issuer().clusterId();
    return UserTokenSigner.of(clusterId, "app.1", key.privatePem());
  }

  ImReader reader(String user) {
    return new ImReader(clientOf(user), user);
  }

  TidelineClient clientOf(String user) {
    return signer == null
        ? client
        : client.withToken(signer.renewing(user, Duration.ofMinutes(15)));
  }

  /** Once all is delivered. */
  List<ConversationSummary> list(String user) {
    awaitDeliveryTo(user);
    return reader(user).conversations();
  }

  void awaitDeliveryTo(String user) {
    client
        .meta()
        .list(MetaListSpec.of(ImStores.MEMBERSHIPS).withPrefix(user))
        .forEach(record -> im.awaitDelivery(ImStores.text(record.timeline().identifier(), 1)));
  }

  String endpoint() {
    return server.info().address().grpcAddress();
  }

  Phone phone(String user) {
    return new Phone(user);
  }

  /** A device that keeps messages as they are now, and can be turned off and on. */
  final class Phone {
    final TreeMap<String, TreeMap<Long, ImMessage>> messages = new TreeMap<>();
    final List<ImUpdate> others = new ArrayList<>();
    private final String user;
    byte[] state = ImDeviceState.ofNewDevice().toBytes();

    private Phone(String user) {
      this.user = user;
    }

    /** Turned on, brought up to date, turned off. */
    Phone pull() {
      awaitDeliveryTo(user);
      ImDevice device = reader(user).device(ImDeviceState.fromBytes(state));
      ImDevice.Pulled pulled;
      do {
        pulled = device.pull();
        pulled.updates().forEach(this::take);
        state = pulled.state().toBytes();
      } while (pulled.hasMore());
      return this;
    }

    private void take(ImUpdate update) {
      switch (update) {
        case ImUpdate.Received(String conversation, ImMessage message) -> {
          TreeMap<Long, ImMessage> have = of(conversation);
          if (!have.isEmpty() && have.lastKey() >= message.id()) {
            throw new AssertionError(
                message + " after " + have.lastEntry() + " in " + conversation);
          }
          have.put(message.id(), message);
        }
        case ImUpdate.Changed(String conversation, ImMessage message) ->
            of(conversation).replace(message.id(), message);
        case ImUpdate.Rewound(String conversation, long id) ->
            of(conversation).tailMap(id, false).clear();
        case ImUpdate.Reset _ -> messages.clear();
        case ImUpdate.Removed removed -> of(removed.conversation()).remove(removed.id());
        case ImUpdate.Notice _, ImUpdate.Read _ -> others.add(update);
      }
    }

    private TreeMap<Long, ImMessage> of(String conversation) {
      return messages.computeIfAbsent(conversation, c -> new TreeMap<>());
    }

    /** Like {@code alice: hi}, in order. */
    List<String> shown(String conversation) {
      return of(conversation).values().stream().map(Phone::show).toList();
    }

    private static String show(ImMessage message) {
      if (message.isRecalled()) {
        return "(recalled)";
      }
      return message.kind() == ImMessage.Kind.MEMBERSHIP
          ? "* " + message.text()
          : message.sender() + ": " + message.text() + (message.isEdited() ? " (edited)" : "");
    }
  }

  @Override
  public void close() {
    client.close();
    server.stop();
  }
}
