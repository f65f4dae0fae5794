package io.tideline.server.service.admin;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.records.IdCountingCallers;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tells handlers of calls that may come from earlier Java clients, for {@link OptionsLayout} and
 * {@link IdCountingCallers}.
 */
public final class JavaCallers implements ServerInterceptor {

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

  private static final Pattern CLIENT = Pattern.compile("(?:^| )tideline-java/(\\S+)");

  private static final String COUNT_UNREAD =
      CursorServiceGrpc.getCountUnreadMethod().getFullMethodName();

  private static final Context.Key<String> VERSION = Context.key("tideline-java-version");

  /**
   * The version that the current call's Java client names. It is the application's if the client is
   * merged into the application's jar. Empty for other clients, and for one that names its cluster,
   * which 0.1 never does.
   */
  static Optional<String> version() {
    return Optional.ofNullable(VERSION.get());
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (COUNT_UNREAD.equals(call.getMethodDescriptor().getFullMethodName())) {
      return Contexts.interceptCall(IdCountingCallers.contextOf(headers), call, headers, next);
    }
    if (!StoreServiceGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
      return next.startCall(call, headers);
    }
    String agent = headers.get(USER_AGENT);
    if (agent != null && !headers.containsKey(PeerCalls.CLUSTER_ID)) {
      Matcher client = CLIENT.matcher(agent);
      if (client.find()) {
        return Contexts.interceptCall(
            Context.current().withValue(VERSION, client.group(1)), call, headers, next);
      }
    }
    return next.startCall(call, headers);
  }
}
