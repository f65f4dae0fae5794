package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.ManyTimelines;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;

/**
 * The timelines that a request names.
 *
 * @param sights by their places
 */
record NamedSelection(StoreDescriptor store, List<TimelineId> timelines, IntFunction<Sight> sights)
    implements Selection {

  private static final FieldPath TIMELINES = FieldPath.of("named").field("timelines");

  @Override
  public Part part(ByteString token, ReadOptions read, CallContext context) {
    List<byte[]> keys = ManyTimelines.encode(TIMELINES, timelines, store);
    Set<ByteString> seen = HashSet.newHashSet(keys.size());
    List<Candidate> candidates = new ArrayList<>(keys.size());
    for (int place = 0; place < keys.size(); place++) {
      if (seen.add(UnsafeByteOperations.unsafeWrap(keys.get(place)))) {
        candidates.add(
            new Candidate(keys.get(place), timelines.get(place), sights.apply(place), null));
      }
    }
    return new Part(candidates, List.of(), keys.size(), ByteString.EMPTY, read.getSessionToken());
  }
}
