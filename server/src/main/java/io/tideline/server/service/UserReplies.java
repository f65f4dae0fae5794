package io.tideline.server.service;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.tideline.proto.v1.ItemError;
import io.tideline.server.access.Permit;
import io.tideline.server.access.UserPermit;
import io.tideline.server.service.Marshallers.Reply;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Takes out of replies and errors what only accounts may know, whatever the method. */
final class UserReplies {
  private static final Map<Descriptor, ObjectSize> SIZES = new ConcurrentHashMap<>();

  private UserReplies() {}

  /** The objects of a reply, in memory of the call. */
  static <R extends Message> R parse(Reply reply, R prototype, CallContext context)
      throws InvalidProtocolBufferException {
    ObjectSize objects = SIZES.computeIfAbsent(prototype.getDescriptorForType(), ObjectSize::of);
    context.reserve(objects.measure(reply.bytes(), reply.size()));
    @SuppressWarnings("unchecked")
    R parsed = (R) prototype.getParserForType().parseFrom(reply.bytes(), 0, reply.size());
    return parsed;
  }

  /**
   * Whether a reply about several timelines can go out as it is, without being parsed.
   *
   * @param errorField number of the field in each of its results
   */
  static boolean needsNoCut(List<Sight> sights, Reply reply, int errorField) throws IOException {
    return Sight.areWhole(sights) && !reply.hasResultWith(errorField);
  }

  /**
   * A failure as a caller is told it. An end user learns nothing of partitions, whose bounds are
   * other users' names, nor of the nodes' files.
   */
  static Failure told(Failure failure, Permit permit) {
    return permit instanceof UserPermit ? cut(failure) : failure;
  }

  private static Failure cut(Failure failure) {
    Status.Code code = ErrorMapper.code(failure.reason());
    if (failure.partition() == null
        && code != Status.Code.UNAVAILABLE
        && code != Status.Code.DATA_LOSS) {
      return failure;
    }
    String what =
        code == Status.Code.DATA_LOSS
            ? "stored bytes are damaged; the node's log tells its operator which"
            : "this node cannot serve the call at the moment; retry, here or on another node";
    return Failure.of(failure.reason(), what)
        .withStore(failure.store())
        .withRetryAfterMillis(failure.retryAfterMillis());
  }

  static ItemError cut(ItemError error) {
    return ErrorMapper.toItemError(cut(ErrorMapper.fromItemError(error)));
  }

  /** Of a read that was made for one timeline of several. */
  static ItemError toItemError(Exception failed) {
    return ErrorMapper.toItemError(cut(CallErrors.toFailure(failed)));
  }
}
