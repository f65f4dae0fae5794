package io.tideline.server.service.user;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Parses the replies that may have to be cut to what an end user may see. */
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
}
