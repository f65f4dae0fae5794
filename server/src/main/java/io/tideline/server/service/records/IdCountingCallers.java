package io.tideline.server.service.records;

import io.grpc.Context;
import io.grpc.Metadata;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.server.cluster.PeerCalls;

/**
 * Recognises the callers of CountUnread that subtract ids from its count: the Java client and the
 * nodes of releases up to 0.2.0.
 *
 * <p>The version that a client names does not tell: releases 0.3 and 0.4 also say 0.2.0, and a
 * client in an application's jar names the application's. But clients and nodes bring their own
 * gRPC, and all later releases have a newer one.
 */
public final class IdCountingCallers {

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

  private static final String GRPC_OF_0_2 = "grpc-java-netty/1.83.0";

  private static final Context.Key<Boolean> COUNTS_IDS =
      Context.keyWithDefault("tideline-counts-ids", false);

  private IdCountingCallers() {}

  /** Whether the current call wants ids counted, by its request or by its caller. */
  public static boolean wantsIds(CountUnreadRequest request) {
    return !request.getMessagesOnly() && (request.getCountIds() || COUNTS_IDS.get());
  }

  /** The context for a call of CountUnread with these headers. */
  public static Context contextOf(Metadata headers) {
    return Context.current().withValue(COUNTS_IDS, countsIds(headers));
  }

  static boolean countsIds(Metadata headers) {
    String agent = headers.get(USER_AGENT);
    return agent != null
        && agent.endsWith(GRPC_OF_0_2)
        && (agent.contains("tideline-java/") || headers.containsKey(PeerCalls.FORWARDED_BY));
  }
}
