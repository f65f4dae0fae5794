package io.tideline.server.access;

import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_EDIT;
import static io.tideline.proto.v1.Right.RIGHT_MONITOR;
import static io.tideline.proto.v1.Right.RIGHT_OPERATE;
import static io.tideline.proto.v1.Right.RIGHT_READ;

import io.grpc.Metadata;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.v1.AccountKind;
import java.util.List;

/**
 * What a node may do for a caller whom it has checked. It passes the call on under its own
 * certificate, and the other node checks and audits the caller no more.
 *
 * <p>The rule: a node may ask of another what it could do itself with a replica. That is all work
 * on the content of partitions, and operating them. It may not change which stores and accounts
 * exist, nor erase or restore. The called node does those itself, so each has a line in its audit
 * log.
 */
public final class NodeRights {
  /** Header of a call that was passed on: the id of the node that it came to first. */
  public static final Metadata.Key<String> FORWARDED_BY =
      Metadata.Key.of("tideline-forwarded-by", Metadata.ASCII_STRING_MARSHALLER);

  static final Standing STANDING =
      Standing.builtIn(
          AccountKind.ACCOUNT_KIND_SERVICE,
          List.of(RIGHT_MONITOR, RIGHT_OPERATE),
          List.of(RIGHT_READ, RIGHT_APPEND, RIGHT_EDIT));

  private static final String JOIN = MethodRule.nameOf(ReplicaServiceGrpc.getJoinMethod());

  private NodeRights() {}

  /** By this method a removed node learns that it must stop. Its handler refuses a real join. */
  static boolean isOpenToRemoved(MethodRule method) {
    return method.name().equals(JOIN);
  }

  /** Whether other nodes take a method's call with {@link #FORWARDED_BY}. */
  public static boolean mayPassOn(MethodRule method) {
    return STANDING.meets(method.need(), "store") || method.managesContent();
  }
}
