package io.tideline.server.cluster;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.FollowRequest;
import io.tideline.proto.internal.v1.FollowResponse;
import io.tideline.proto.internal.v1.NewsServiceGrpc;
import io.tideline.proto.internal.v1.PeerCall;
import io.tideline.proto.internal.v1.TableUploadServiceGrpc;
import io.tideline.proto.internal.v1.UploadTablesRequest;
import io.tideline.proto.internal.v1.UploadTablesResponse;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.server.access.MethodRule;
import io.tideline.server.access.NodeRights;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Passes calls of the contract on to other nodes, as bytes. A call that was passed on says so, and
 * is not passed on again.
 *
 * <p>Threading: safe for many threads.
 */
public final class PeerCalls {

  /** Header of a call that was passed on: the id of the node it came to first. */
  public static final Metadata.Key<String> FORWARDED_BY = NodeRights.FORWARDED_BY;

  /** Header of all calls of a member: its id. It tells an open node from an application. */
  public static final Metadata.Key<String> SENDER =
      Metadata.Key.of("tideline-node", Metadata.ASCII_STRING_MARSHALLER);

  /** Header of all calls of a member: the id of the node that it means to call. */
  public static final Metadata.Key<String> RECIPIENT =
      Metadata.Key.of("tideline-to-node", Metadata.ASCII_STRING_MARSHALLER);

  /** Header with the newest unsafe recovery that the caller, or the answering node, knows of. */
  public static final Metadata.Key<String> GENERATION =
      Metadata.Key.of("tideline-generation", Metadata.ASCII_STRING_MARSHALLER);

  /** Header that names the cluster a call is meant for, and tells callers which one answers. */
  public static final Metadata.Key<String> CLUSTER_ID =
      Metadata.Key.of("tideline-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * Header of a read that was passed on as one part of several: bytes of entries its answer may
   * have. What does not fit is left out, were it the first, so that all answers together are no
   * more than one.
   */
  public static final Metadata.Key<String> ENTRY_BYTES_MAX =
      Metadata.Key.of("tideline-entry-bytes-max", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * Header of a read of a BatchRead that was passed on: it is refused as TOO_LARGE once it takes
   * more memory or work than it might have where it came from, which would drop its answer.
   */
  public static final Metadata.Key<String> ONLY_IF_SMALL =
      Metadata.Key.of("tideline-only-if-small", Metadata.ASCII_STRING_MARSHALLER);

  /** Header of a read that was passed on as a part of a call that may use leases. */
  public static final Metadata.Key<String> BY_LEASE =
      Metadata.Key.of("tideline-by-lease", Metadata.ASCII_STRING_MARSHALLER);

  /** In place of {@link #ENTRY_BYTES_MAX}: the method's own limits alone. */
  public static final int NO_LIMIT = Integer.MAX_VALUE;

  public static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
          try (message) {
            return message.readAllBytes();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  /** Why a call has no reply. */
  public static final class PeerCallException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient StatusRuntimeException status;
    private final boolean sent;

    /**
     * @param sent whether anything of the call may have reached the other node
     */
    public PeerCallException(StatusRuntimeException status, boolean sent) {
      super(status.getMessage(), status);
      this.status = status;
      this.sent = sent;
    }

    /** As gRPC tells it, with what the other node added. */
    public StatusRuntimeException status() {
      return status;
    }

    /** False if the call surely had no effect. */
    public boolean wasSent() {
      return sent;
    }

    /** Null unless the other node says so itself, readably, and not gRPC in its name. */
    static @Nullable ErrorDetail toldByNode(StatusRuntimeException error) {
      com.google.rpc.Status told = StatusProto.fromThrowable(error);
      if (told != null) {
        for (Any detail : told.getDetailsList()) {
          if (detail.is(ErrorDetail.class)) {
            try {
              return detail.unpack(ErrorDetail.class);
            } catch (InvalidProtocolBufferException _) {
              return null;
            }
          }
        }
      }
      return null;
    }
  }

  private final PeerChannels channels;
  private final PeerStreams streams;

  PeerCalls(PeerChannels channels, PeerStreams streams) {
    this.channels = channels;
    this.streams = streams;
  }

  /** How many calls and writes this node has passed on. */
  public long count() {
    return streams.calls();
  }

  ReplicaOffers offers() {
    return new ReplicaOffers(channels);
  }

  /** Begins to hear of news in timelines of another node's replicas. */
  public StreamObserver<FollowRequest> follow(Member target, StreamObserver<FollowResponse> news) {
    return NewsServiceGrpc.newStub(channels.to(target, PeerChannels.Use.NEWS)).follow(news);
  }

  /** Begins to have another node upload its tables for a backup. */
  public StreamObserver<UploadTablesRequest> uploadTables(
      Member target, StreamObserver<UploadTablesResponse> answers) {
    return TableUploadServiceGrpc.newStub(channels.to(target, PeerChannels.Use.NEWS))
        .uploadTables(answers);
  }

  /**
   * Makes a call; the future completes with the encoded reply, or fails with {@link
   * PeerCallException}. It may complete on the network's thread, so what depends on it must not
   * block.
   *
   * @param millis how long it may take
   * @param entryBytesMax see {@link #ENTRY_BYTES_MAX}
   */
  public CompletableFuture<byte[]> call(
      Member target,
      MethodDescriptor<?, ?> method,
      byte[] request,
      long millis,
      int entryBytesMax) {
    return call(target, method, request, millis, entryBytesMax, List.of());
  }

  /**
   * As above.
   *
   * @param flags of {@link #ONLY_IF_SMALL} and {@link #BY_LEASE}
   */
  public CompletableFuture<byte[]> call(
      Member target,
      MethodDescriptor<?, ?> method,
      byte[] request,
      long millis,
      int entryBytesMax,
      List<Metadata.Key<String>> flags) {
    // Also on an open cluster, where most tests run and no node would refuse it.
    assert NodeRights.mayPassOn(MethodRule.of(method)) : "nodes refuse " + method;
    PeerCall.Builder envelope =
        PeerCall.newBuilder()
            .setRequest(UnsafeByteOperations.unsafeWrap(request))
            .setOnlyIfSmall(flags.contains(ONLY_IF_SMALL))
            .setByLease(flags.contains(BY_LEASE));
    if (entryBytesMax != NO_LIMIT) {
      envelope.setEntryBytesMax(entryBytesMax);
    }
    return streams.call(target, PeerChannels.Use.PASSED_ON, method, envelope, millis);
  }
}
