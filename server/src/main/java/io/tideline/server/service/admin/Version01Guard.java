package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.List;

/**
 * Refuses store options from clients of 0.1. They number three fields otherwise, so their default
 * storage type would create a store with one replica.
 *
 * <pre>
 * field  today            0.1
 * 5      replicas         storage_type: ANY 1, SSD 2, HDD 3
 * 6      dedup_window_ms  replicas
 * 7      storage_type     dedup_window_ms
 * </pre>
 */
public final class Version01Guard implements ServerInterceptor {

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

  /** The user agent of a caller that does not name its cluster, which 0.1 never does. */
  private static final Context.Key<String> AGENT = Context.keyWithDefault("tideline-agent", "");

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!StoreServiceGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())
        || headers.containsKey(PeerCalls.CLUSTER_ID)) {
      return next.startCall(call, headers);
    }
    Context context = Context.current().withValue(AGENT, headers.get(USER_AGENT));
    return Contexts.interceptCall(context, call, headers, next);
  }

  /**
   * Later Java clients always send a request id. The version would not tell: in an application's
   * jar, the client names that of the application.
   */
  static void check(CreateStoreRequest request) {
    refuseIf(AGENT.get().contains("tideline-java/") && request.getRequestId().isEmpty());
  }

  /** The validator looks only at named fields, and these would silently get their defaults. */
  static void check(AlterStoreRequest request) {
    StoreOptions sent = request.getOptions();
    int five = sent.getReplicas();
    long six = sent.getDedupWindowMs();
    int seven = sent.getStorageTypeValue();
    List<String> named = request.getUpdateFieldsList();
    boolean storage = named.contains("storage_type");
    boolean replicas = named.contains("replicas");
    boolean dedup = named.contains("dedup_window_ms");
    refuseIf(AGENT.get().contains("tideline-java/0.1.0-SNAPSHOT") && replicas);
    refuseIf(storage && !replicas && (five == 2 || (five == 3 && six == 0 && seven == 0)));
    refuseIf(replicas && !dedup && (six == 1 || six == 3 || six == 5));
    refuseIf(dedup && !storage && seven >= Limits.DEDUP_WINDOW_MILLIS_MIN);
  }

  private static void refuseIf(boolean isOfVersion01) {
    if (isOfVersion01) {
      throw Check.refuse(
          ERROR_REASON_MALFORMED_REQUEST,
          FieldPath.of("options"),
          "the field numbers of Tideline 0.1",
          "the field numbers of this release",
          "has the field numbers of Tideline 0.1, so nothing was done. Update the client, or"
              + " generate it again from this release's store.proto");
    }
  }
}
