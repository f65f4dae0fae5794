package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.tideline.proto.v1.AccessServiceGrpc;
import io.tideline.proto.v1.AccessServiceGrpc.AccessServiceBlockingStub;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.CreateAccountRequest;
import io.tideline.proto.v1.CreateTokenRequest;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Right;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc.TimelineServiceBlockingStub;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Makes accounts, and channels that call the nodes of one cluster with their credentials. */
public final class Callers implements AutoCloseable {
  /** Ends only what hangs. */
  private static final long DEADLINE_SECONDS = 30;

  private static final long WAIT_MINUTES = 10;

  /**
   * With this setting, a change through {@link #access} gives the other nodes 20 seconds to obey.
   */
  static final String LONG_WAITS = "grpc.wait_ms_max=" + TimeUnit.MINUTES.toMillis(WAIT_MINUTES);

  private final TestCertificates certificates;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final Map<Optional<Path>, HttpClient> httpClients = new HashMap<>();

  public Callers(Path directory) throws Exception {
    this.certificates = new TestCertificates(directory.resolve("certs"));
  }

  public TestCertificates certificates() {
    return certificates;
  }

  /** A node on its own that enforces rights, unless the settings say otherwise. */
  TestNode start(Path data, InstantSource clock, String... settings) throws Exception {
    return TestNode.start(
        TestNode.config(data).with("tls.directory=" + certificates.node("node-1")).with(settings),
        clock);
  }

  /** With TLS and nothing else. */
  Channel stranger(TestNode node) {
    return channels.computeIfAbsent(address(node), key -> certificates.channel(key, null));
  }

  Channel plainText(TestNode node) {
    return channels.computeIfAbsent(
        "plain " + address(node),
        key -> NettyChannelBuilder.forTarget(address(node)).usePlaintext().build());
  }

  public Channel bearer(TestNode node, String token) {
    return with(stranger(node), "authorization", "Bearer " + token);
  }

  Channel certified(TestNode node, Path folder) {
    return channels.computeIfAbsent(
        folder + address(node), key -> certificates.channel(address(node), folder));
  }

  /** With TLS, and with a token unless that is null. */
  Visitor visitor(TestNode node, @Nullable String token) throws Exception {
    return new Visitor(
        node, token == null ? stranger(node) : bearer(node, token), http(null), token);
  }

  /** With the certificate of a folder. */
  Visitor certifiedVisitor(TestNode node, Path folder) throws Exception {
    return new Visitor(node, certified(node, folder), http(folder), null);
  }

  private HttpClient http(@Nullable Path folder) throws Exception {
    Optional<Path> key = Optional.ofNullable(folder);
    if (!httpClients.containsKey(key)) {
      CertifiedKey shown = folder == null ? null : CertifiedKey.read(folder);
      httpClients.put(
          key, HttpClient.newBuilder().sslContext(certificates.clientContext(shown)).build());
    }
    return httpClients.get(key);
  }

  private static String address(TestNode node) {
    return node.server().info().address().grpcAddress();
  }

  static Channel with(Channel channel, String header, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  static Grant on(String stores, Right... rights) {
    return Grant.newBuilder().setStores(stores).addAllRights(List.of(rights)).build();
  }

  /** Makes the account of a service; its token. */
  static String service(TestNode node, String name, Grant... grants) {
    return account(node, name, AccountKind.ACCOUNT_KIND_SERVICE, grants);
  }

  static String account(TestNode node, String name, AccountKind kind, Grant... grants) {
    var _ =
        access(node.channel())
            .createAccount(
                CreateAccountRequest.newBuilder()
                    .setName(name)
                    .setKind(kind)
                    .addAllGrants(List.of(grants))
                    .build());
    return token(node, name, 0);
  }

  static String token(TestNode node, String account, long ttlMillis) {
    return access(node.channel())
        .createToken(
            CreateTokenRequest.newBuilder().setAccount(account).setTtlMs(ttlMillis).build())
        .getToken();
  }

  static AccessServiceBlockingStub access(Channel channel) {
    return AccessServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(WAIT_MINUTES, TimeUnit.MINUTES);
  }

  static TimelineServiceBlockingStub timelines(Channel channel) {
    return TimelineServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  /** How many entries the timeline "c" has. */
  static int scan(Channel channel, String store) {
    return timelines(channel)
        .scan(ScanRequest.newBuilder().setStore(store).setTimeline(TestNode.timeline("c")).build())
        .getEntriesCount();
  }

  /** A tail that has caught up, and will hear nothing for a minute unless there is news. */
  static Iterator<TailResponse> tail(Channel channel, String store, String conversation) {
    Iterator<TailResponse> tail =
        timelines(channel)
            .tail(
                TailRequest.newBuilder()
                    .setStore(store)
                    .addPositions(
                        SyncPosition.newBuilder().setTimeline(TestNode.timeline(conversation)))
                    .setHeartbeatIntervalMs(60_000)
                    .build());
    assertThat(tail.next().hasHeartbeat()).as("the timeline is empty").isTrue();
    return tail;
  }

  static ErrorDetail assertRefused(ErrorReason reason, Runnable call) {
    StatusRuntimeException thrown = catchThrowableOfType(StatusRuntimeException.class, call::run);
    assertThat(thrown).as("refused as %s", reason).isNotNull();
    ErrorDetail detail = detail(thrown);
    assertThat(detail.getReason()).as("%s", thrown.getMessage()).isEqualTo(reason);
    return detail;
  }

  static ErrorDetail detail(StatusRuntimeException thrown) {
    return Refusals.detail(thrown);
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    httpClients.values().forEach(HttpClient::shutdownNow);
  }
}
