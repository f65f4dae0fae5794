package io.tideline.server.service.rpc;

import com.google.common.primitives.Ints;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.tideline.server.access.Permit;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.call.CallContext;
import java.io.InputStream;

/** Binds a {@link ServedMethod} to gRPC. */
public final class UnaryMethod implements ServerCallHandler<InputStream, InputStream> {
  private final CallRunner runner;
  private final ServedMethod<?> served;
  private final boolean triesNetworkThread;
  private final AtOnceOdds odds = new AtOnceOdds();

  UnaryMethod(CallRunner runner, ServedMethod<?> served, boolean triesNetworkThread) {
    this.runner = runner;
    this.served = served;
    this.triesNetworkThread = triesNetworkThread;
  }

  /** For other transports. */
  public ServedMethod<?> served() {
    return served;
  }

  /** Whether its calls can be {@linkplain ServedCall#attempt attempted}. */
  public boolean triesNetworkThread() {
    return triesNetworkThread;
  }

  @Override
  public ServerCall.Listener<InputStream> startCall(
      ServerCall<InputStream, InputStream> call, Metadata headers) {
    // Two, so that a second message is seen and refused rather than waited for.
    call.request(2);
    Permit permit = AccessGuard.permit();
    boolean isForwarded = CallRunner.isForwarded(headers, permit);
    CallContext context =
        runner.newContext(
            Context.current().getDeadline(), permit, isForwarded, entryBytesMax(headers, permit));
    InboundBudget.Arriving arriving = InboundBudget.current();
    UnaryListener listener = new UnaryListener(runner, served, odds, call, context, arriving);
    if (isForwarded && headers.containsKey(PeerCalls.ONLY_IF_SMALL)) {
      context.staySmall();
    }
    if (isForwarded && headers.containsKey(PeerCalls.BY_LEASE)) {
      context.allowLeases();
    }
    if (arriving != null) {
      arriving.onRefused(() -> listener.refuse(arriving.failure()));
      if (triesNetworkThread && odds.isWorthTrying()) {
        arriving.threads().stayOnLoop(headers);
      }
    }
    return listener;
  }

  /** What another node allows; nothing if it cannot be read. */
  private static int entryBytesMax(Metadata headers, Permit permit) {
    String given = headers.get(PeerCalls.ENTRY_BYTES_MAX);
    if (given == null || !permit.isOfANode()) {
      return PeerCalls.NO_LIMIT;
    }
    Integer bytes = Ints.tryParse(given);
    return bytes == null ? 0 : bytes;
  }
}
