package io.tideline.server.node;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.tideline.proto.v1.AccessMode;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.backup.restore.Restores;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.courier.Courier;
import io.tideline.server.courier.hint.HeldHints;
import io.tideline.server.erasure.Eraser;
import io.tideline.server.host.ReplicaHost;
import io.tideline.server.http.HttpPort;
import io.tideline.server.job.Jobs;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.GrpcServices;
import io.tideline.server.service.NodeParts;
import io.tideline.server.service.admin.Version01Guard;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.local.LocalDoor;
import io.tideline.server.service.monitor.ForwardedWrites;
import io.tideline.server.service.routing.NodeInfo;
import io.tideline.server.service.rpc.AccessGuard;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.rpc.CallThreads;
import io.tideline.server.service.rpc.ClusterGuard;
import io.tideline.server.service.rpc.EagerRequests;
import io.tideline.server.service.rpc.InboundBudget;
import io.tideline.server.service.rpc.InboundGuard;
import io.tideline.server.service.rpc.RetryBackoff;
import io.tideline.server.service.rpc.SenderGuard;
import io.tideline.server.service.rpc.StockStreams;
import io.tideline.server.service.rpc.TracedCalls;
import io.tideline.server.service.tail.Tails;
import io.tideline.server.tls.GrpcTls;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.PeerTransport;
import io.tideline.server.tls.TlsOrPlainText;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC port of a node, for clients and other members. It also gives the {@link HttpPort} the
 * same services and guards.
 *
 * <p>Lifetime: the port reports NOT_SERVING until {@link #markServing}. {@link #close} ends the
 * calls on both ports.
 */
final class GrpcPort {

  private static final Logger log = LoggerFactory.getLogger(GrpcPort.class);

  /**
   * What a connection may send unasked. Fixed, for a window that grows with the line's speed is
   * memory nobody counts; still a gigabyte a second at a round trip of a millisecond.
   */
  private static final int FLOW_CONTROL_WINDOW_BYTES = 1 << 20;

  /**
   * Read at once from a connection: one HTTP/2 frame. Larger buffers hold parts of several requests
   * and are kept until the last of those is gone.
   */
  private static final int READ_BYTES = 16 << 10;

  /**
   * The name under which the health service answers as {@code /health/ready} does. The other names
   * serve from start to stop: liveness probes ask for them, and a restart brings no majority back.
   */
  private static final String READINESS = "readiness";

  private final NodeConfig config;
  private final HttpPort http;
  private final CallRunner runner;
  private final HealthStatusManager health = new HealthStatusManager();
  private final StockStreams stockStreams = new StockStreams();
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("call-", 0).factory());
  private final ScheduledThreadPoolExecutor heartbeats =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().daemon().name("tail-heartbeats").factory());
  private final GrpcServices services;
  private final LocalDoor localDoor;
  private final Server server;

  /**
   * Opens the port.
   *
   * @param clock times the heartbeats of tails
   * @param info waits until the node serves
   * @throws StartException if the port is in use
   */
  GrpcPort(
      NodeConfig config,
      LongSupplier searchMillisMax,
      InetSocketAddress address,
      HttpPort http,
      ReplicaHost host,
      Jobs jobs,
      Restores restores,
      BackupSetup backups,
      Doorkeeper door,
      Reloads reloads,
      Eraser eraser,
      Courier courier,
      HeldHints hints,
      CallRunner runner,
      InboundBudget inbound,
      NodeMetrics metrics,
      InstantSource clock,
      Scheduler monotonic,
      Supplier<NodeInfo> info)
      throws StartException {
    this.config = config;
    this.http = http;
    this.runner = runner;
    PeerTransport transport = host.members().transport();
    Optional<NodeTls> tls = transport.tls();
    ServerServiceDefinition peers =
        tls.isEmpty()
            ? host.peerService().bindService()
            : ServerInterceptors.intercept(host.peerService(), new SenderGuard(tls.get()));
    NettyServerBuilder builder = limitedBuilder(config, address, inbound);
    Stream.of(
            stock(health.getHealthService()),
            ServerInterceptors.intercept(
                peers, new ForwardedWrites(runner.slowLog(), host.catalog()), new InboundGuard()),
            ServerInterceptors.intercept(host.snapshotService(), new InboundGuard()),
            ServerInterceptors.intercept(host.recoveryService(), new InboundGuard()),
            ServerInterceptors.intercept(host.logs().service(), new InboundGuard()),
            ServerInterceptors.intercept(backups.duty().service(), new InboundGuard()),
            ServerInterceptors.intercept(backups.backups().uploadService(), new InboundGuard()),
            stock(ProtoReflectionServiceV1.newInstance()),
            stock(reflectionV1Alpha()))
        .map(EagerRequests::of)
        .forEach(builder::addService);
    boolean observes = door.configuredMode() == AccessMode.ACCESS_MODE_OBSERVE;
    tls.ifPresent(
        it -> TlsOrPlainText.use(builder, GrpcTls.server(it), observes, transport.plainNodes()));
    // Before every call on either port; the last is asked first.
    List<ServerInterceptor> guards =
        List.of(
            new AccessGuard(door, runner, transport.plainNodes()),
            new ClusterGuard(host.members(), host::generation),
            new TracedCalls());
    guards.forEach(builder::intercept);
    builder.intercept(new RetryBackoff());
    builder.intercept(new Version01Guard());
    CallThreads.use(builder, threads);
    heartbeats.setRemoveOnCancelPolicy(true);
    NodeParts parts =
        new NodeParts(
            host.catalog(),
            host.router(),
            host.localReplicas(),
            host.controller(),
            jobs,
            host.failingWork(),
            host.events(),
            restores,
            host.reclaimer(),
            host.members(),
            host.peerAdmin(),
            host.peerCalls(),
            host.replicaWrites(),
            backups.backups(),
            backups.duty(),
            backups.overview(),
            host.watchers(),
            new Tails.Threads(heartbeats, threads, clock),
            runner,
            door,
            host.clock(),
            eraser,
            courier,
            hints,
            config.count(ConfigKey.MESSAGE_BYTES_MAX),
            TablestorePort.rowLimits(host.catalog(), config.rowBytesMax()),
            config.count(ConfigKey.GRPC_CALLS_PER_CONNECTION),
            searchMillisMax,
            info,
            host::logBytes,
            host::replayedEntries,
            host::writtenEntries,
            () ->
                Stream.of(
                        host.warnings(),
                        backups.warnings(),
                        eraser.warnings(),
                        courier.warnings(),
                        tls.map(NodeTls::warnings).orElse(List.of()),
                        door.warnings(),
                        http.warnings())
                    .flatMap(List::stream)
                    .toList(),
            reloads,
            monotonic);
    this.services = new GrpcServices(parts);
    services.definitions().stream().map(EagerRequests::of).forEach(builder::addService);
    services.bindTo(metrics);
    this.localDoor = new LocalDoor(services.definitions(), runner, door, host.catalog());
    this.server = builder.build();
    setHealth(ServingStatus.NOT_SERVING);
    setReady(false);
    try {
      server.start();
    } catch (IOException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw Ports.inUse(address, ConfigKey.GRPC_PORT, cause);
    }
    http.serve(services.definitions(), guards, inbound, door.sessions());
  }

  private ServerServiceDefinition stock(BindableService service) {
    return ServerInterceptors.intercept(InboundGuard.aroundStock(service), stockStreams);
  }

  @SuppressWarnings("deprecation") // Python's gRPC knows no other version.
  private static BindableService reflectionV1Alpha() {
    return io.grpc.protobuf.services.ProtoReflectionService.newInstance();
  }

  @SuppressWarnings("deprecation") // RCVBUF_ALLOCATOR: Netty 4.2 has no other way to set it yet.
  private static NettyServerBuilder limitedBuilder(
      NodeConfig config, InetSocketAddress address, InboundBudget inbound) {
    return NettyServerBuilder.forAddress(address)
        .maxInboundMessageSize(Limits.TRANSPORT_MESSAGE_BYTES_MAX)
        .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
        .withChildOption(ChannelOption.RCVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(READ_BYTES))
        .addStreamTracerFactory(inbound)
        .maxConcurrentCallsPerConnection(config.count(ConfigKey.GRPC_CALLS_PER_CONNECTION))
        .keepAliveTime(config.number(ConfigKey.GRPC_KEEPALIVE_TIME), TimeUnit.MILLISECONDS)
        .keepAliveTimeout(config.number(ConfigKey.GRPC_KEEPALIVE_TIMEOUT), TimeUnit.MILLISECONDS)
        .permitKeepAliveTime(
            config.number(ConfigKey.GRPC_KEEPALIVE_PERMITTED), TimeUnit.MILLISECONDS)
        .permitKeepAliveWithoutCalls(true);
  }

  /** The port that was bound. */
  int port() {
    return server.getPort();
  }

  /** The same services, for adapters inside the node. */
  LocalDoor localDoor() {
    return localDoor;
  }

  /** Has the health service report SERVING for all services. */
  void markServing() {
    setHealth(ServingStatus.SERVING);
  }

  void setReady(boolean isReady) {
    health.setStatus(READINESS, isReady ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
  }

  private void setHealth(ServingStatus status) {
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    server
        .getServices()
        .forEach(service -> health.setStatus(service.getServiceDescriptor().getName(), status));
  }

  /** Refuses new calls, and gives those in flight the configured time to end. */
  void close() throws InterruptedException {
    try {
      endCalls();
    } finally {
      heartbeats.shutdownNow();
    }
  }

  private void endCalls() throws InterruptedException {
    long graceMillis = config.number(ConfigKey.GRPC_STOP_GRACE);
    log.info("stopping: no new calls, up to {} ms for those in flight", graceMillis);
    health.enterTerminalState();
    stockStreams.stop();
    runner.stopAccepting();
    services.endStreams();
    server.shutdown();
    http.stopCalls(graceMillis);
    if (!server.awaitTermination(graceMillis, TimeUnit.MILLISECONDS)) {
      log.warn("calls and silent connections that remain after {} ms are cut off", graceMillis);
      server.shutdownNow();
      server.awaitTermination(graceMillis, TimeUnit.MILLISECONDS);
    }
    threads.shutdownNow();
    services.close();
  }
}
