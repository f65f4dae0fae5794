package io.tideline.lab.bench.security;

import io.tideline.client.AccessClient;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.IssuerSettings;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.PolicyRule;
import io.tideline.client.access.Role;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.lab.bench.JitOption;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.server.tls.CertificateAuthority;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.server.tls.CertificateIdentity;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TlsException;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Two open nodes and a closed one, each a process on its own with the same stores, and the clients
 * of each {@link Variant}. Client number N is user number N, and reads what is his.
 *
 * <p>Threading: confined while it starts. Lifetime: {@link #close} ends clients and processes.
 */
final class Subjects implements AutoCloseable {

  static final String INBOXES = "inboxes";
  static final String CONVERSATIONS = "conversations";

  /** A store of its own, so that polls find the same in each process. */
  static final String APPENDS = "appends";

  /** Of each variant. A device has its own, so its token is in the table of HTTP/2's headers. */
  static final int CONNECTIONS = 4;

  private static final String MEMBERSHIPS = "memberships";
  private static final String ACCOUNT = "application";

  /** The issuer whose users never reach a limit, and the one with the limits of a new issuer. */
  private static final String UNLIMITED = "unlimited";

  private static final String LIMITED = "limited";

  /** The highest limit that an issuer may have. */
  private static final int CALLS_MAX = 1_000_000;

  /** Ends only what hangs. */
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  /** Outlasts any run. */
  private static final Duration TOKEN_TTL = Duration.ofHours(24);

  private final ToolContext context;
  private final WorkDirectory where;
  private final Path certificates;
  private final String clusterId = UUID.randomUUID().toString();
  private final IssuerKeyPair keys = IssuerKeyPair.generate();
  private final List<LocalCluster> nodes = new ArrayList<>();
  private final List<TidelineClient> connected = new ArrayList<>();
  private final Map<Variant, List<TidelineClient>> clients = new EnumMap<>(Variant.class);
  private final UserTokenSigner signer = signer(UNLIMITED);

  Subjects(ToolContext context, WorkDirectory where) {
    this.context = context;
    this.where = where;
    this.certificates = where.path().resolve("certs");
  }

  static String user(int number) {
    return "user" + number;
  }

  /** The one timeline that a user reads in a store; it has one entry. */
  static Identifier timeline(String store, int user) {
    return Identifier.of(store.equals(INBOXES) ? user(user) : "room" + user);
  }

  /** Returns when all nodes serve, and have their stores, accounts and issuers. */
  void start(JitOption jit) throws IOException, TlsException {
    Instant now = context.wallClock().instant();
    CertificateFolder folder = CertificateFolder.create(certificates, clusterId, now);
    var _ = issue(folder, folder.node(LocalCluster.nodeId(0)), List.of("127.0.0.1"), now);
    Path admin = issue(folder, folder.account(CertificateFolder.ADMIN), List.of(), now);
    Path account = issue(folder, folder.account(ACCOUNT), List.of(), now);
    var _ = add("open", jit);
    var _ = add("open-control", jit);
    add("closed", jit).useCertificates(certificates);
    for (LocalCluster node : nodes) {
      node.start(0);
    }
    for (LocalCluster node : nodes) {
      var _ = node.awaitServing(0);
    }

    fill(connect(to(Variant.OPEN)));
    fill(connect(to(Variant.OPEN_CONTROL)));
    TidelineClient administrator = connect(to(Variant.CERTIFICATE).tls(TlsOptions.folder(admin)));
    fill(administrator);
    String token = admit(administrator);
    for (Variant variant : Variant.values()) {
      List<TidelineClient> its = new ArrayList<>();
      for (int user = 0; user < CONNECTIONS; user++) {
        its.add(
            switch (variant) {
              case OPEN, OPEN_CONTROL -> connect(to(variant));
              case CERTIFICATE, CERTIFICATE_CONTROL ->
                  connect(to(variant).tls(TlsOptions.folder(account)));
              case ACCOUNT_TOKEN -> connectWith(token);
              case USER_TOKEN, MEMBER_TOKEN, NEW_USER_TOKEN -> connectWith(newToken(user));
            });
      }
      clients.put(variant, its);
    }
  }

  private static Path issue(
      CertificateFolder folder, CertificateIdentity holder, List<String> hosts, Instant now)
      throws IOException {
    return folder.issue(holder, hosts, now, CertificateAuthority.CERTIFICATE_LIFE).folder();
  }

  private LocalCluster add(String name, JitOption jit) throws IOException {
    // One node: they take turns, so each has the machine.
    nodes.add(where.below(name).cluster(1, List.of(), jit));
    return nodes.getLast();
  }

  private static void fill(TidelineClient client) {
    for (String store : List.of(INBOXES, CONVERSATIONS, APPENDS)) {
      var _ = client.stores().create(store(store).build());
    }
    var _ =
        client
            .stores()
            .create(store(MEMBERSHIPS).identifierField("room", IdentifierType.STRING).build());
    Message hello = Message.builder().put("text", "hello").build();
    for (int user = 0; user < CONNECTIONS; user++) {
      for (String store : List.of(INBOXES, CONVERSATIONS)) {
        var _ = client.append(new TimelineKey(store, timeline(store, user)), hello);
      }
      // He has joined later: replies to who may see everything are not looked into.
      var _ =
          client
              .meta()
              .put(
                  TimelineKey.of(MEMBERSHIPS, user(user), "room" + user),
                  Message.builder().put("after", 1L).build());
    }
  }

  private static StoreSpec.Builder store(String name) {
    return StoreSpec.builder(name).identifierField("name", IdentifierType.STRING).replicas(1);
  }

  /** Makes the account and the issuers; the account's token. */
  private String admit(TidelineClient administrator) {
    AccessClient access = administrator.access();
    var _ = access.createIssuer(UNLIMITED, issuer(CALLS_MAX).burst(CALLS_MAX).build());
    var _ = access.createIssuer(LIMITED, issuer(Flood.LIMIT_PER_SECOND).build());
    var _ = access.createAccount(ACCOUNT, AccountKind.SERVICE, List.of(Grant.on("*", Role.WRITER)));
    return access.createToken(ACCOUNT, "", TOKEN_TTL).token();
  }

  private IssuerSettings.Builder issuer(int callsPerSecond) {
    return IssuerSettings.builder()
        .addKey("1", keys.publicPem())
        .policy(List.of(PolicyRule.own(INBOXES), PolicyRule.member(CONVERSATIONS, MEMBERSHIPS)))
        .callsPerSecond(callsPerSecond)
        .bytesPerSecond(1L << 40);
  }

  private UserTokenSigner signer(String issuer) {
    return UserTokenSigner.of(clusterId, issuer + ".1", keys.privatePem());
  }

  /** No two are the same, for each signature has a random part. */
  String newToken(int user) {
    return signer.sign(user(user), TOKEN_TTL);
  }

  /** A user of {@link #LIMITED}, with a connection of his own. */
  TidelineClient connectLimited(int user) {
    return connectWith(limited(user).token());
  }

  /** What another process needs to call as a user of {@link #LIMITED}. */
  WildUser.Login limited(int user) {
    return new WildUser.Login(
        node(Variant.USER_TOKEN).endpoint(0),
        certificates.resolve(CertifiedKey.CA_FILE),
        user,
        signer(LIMITED).sign(user(user), TOKEN_TTL));
  }

  private TidelineClient connectWith(String token) {
    TlsOptions tls = TlsOptions.trusting(certificates.resolve(CertifiedKey.CA_FILE));
    return connect(to(Variant.ACCOUNT_TOKEN).tls(tls).token(token));
  }

  private TidelineClientBuilder to(Variant variant) {
    // A call for each poll and append: those of end users never share a stream.
    return TidelineClient.builder()
        .addresses(node(variant).endpoint(0))
        .deadline(DEADLINE)
        .multiplex(false);
  }

  private TidelineClient connect(TidelineClientBuilder builder) {
    connected.add(builder.build());
    return connected.getLast();
  }

  private LocalCluster node(Variant variant) {
    return nodes.get(variant == Variant.OPEN ? 0 : variant == Variant.OPEN_CONTROL ? 1 : 2);
  }

  /** The process that serves a variant. */
  long pid(Variant variant) {
    return node(variant).pid(0);
  }

  TidelineClient client(Variant variant, int user) {
    return Objects.requireNonNull(clients.get(variant)).get(user);
  }

  @Override
  public void close() throws IOException {
    connected.forEach(TidelineClient::close);
    for (LocalCluster node : nodes) {
      node.close();
    }
  }
}
