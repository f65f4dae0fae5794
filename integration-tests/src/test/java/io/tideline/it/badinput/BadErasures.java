package io.tideline.it.badinput;

import static io.tideline.it.badinput.BadRequest.invalid;
import static io.tideline.it.badinput.BadRequest.missing;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.TimelineId;
import java.util.Collections;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Wrong erasures. None may erase anything, least of all the whole store. */
final class BadErasures {

  private BadErasures() {}

  static Stream<BadRequest> all() {
    return Stream.of(
        missing("erasure of nothing", erase(request()), "timelines"),
        missing(
            "erasure of an empty prefix",
            erase(request().addPrefixes(TimelineId.getDefaultInstance())),
            "prefixes[0].fields"),
        missing(
            "erasure of an empty identifier",
            erase(request().addTimelines(TimelineId.getDefaultInstance())),
            "timelines[0]"),
        invalid(
            "erasure of 1,001 timelines",
            erase(request().addAllTimelines(Collections.nCopies(1_001, timeline("a")))),
            ERROR_REASON_TOO_MANY,
            "timelines",
            "1001",
            "1000"),
        invalid(
            "erasure with a request id of 129 bytes",
            erase(request().addTimelines(timeline("a")).setRequestId("r".repeat(129))),
            ERROR_REASON_TOO_LARGE,
            "request_id",
            "129 bytes",
            "128 bytes"));
  }

  private static TimelineId timeline(String name) {
    return TimelineId.newBuilder()
        .addFields(IdentifierValue.newBuilder().setStringValue(name))
        .build();
  }

  private static EraseRequest.Builder request() {
    return EraseRequest.newBuilder().setStore(Samples.DENSE);
  }

  private static Consumer<Wire> erase(EraseRequest.Builder request) {
    return wire -> ErasureServiceGrpc.newBlockingStub(wire.channel()).erase(request.build());
  }
}
