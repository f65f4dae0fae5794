package io.tideline.server.service.monitor;

import io.tideline.proto.internal.v1.NodeHeatServiceGrpc;
import io.tideline.proto.internal.v1.ReadHeatRequest;
import io.tideline.proto.internal.v1.ReadHeatResponse;
import io.tideline.proto.v1.GetHeatMapRequest;
import io.tideline.proto.v1.GetHeatMapResponse;
import io.tideline.proto.v1.HeatMeasure;
import io.tideline.proto.v1.HotRange;
import io.tideline.proto.v1.Need;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.cluster.Broadcast;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.heat.HeatMap;
import io.tideline.server.heat.HeatRecorder;
import io.tideline.server.heat.Resolution;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.Stores;
import java.util.ArrayList;
import java.util.List;

/** AdminService.GetHeatMap, and the call by which it asks the other nodes. */
public final class HeatCalls {

  private static final long SPAN_MILLIS_MIN = 60_000;
  private static final long SPAN_MILLIS_DEFAULT = 300_000;
  private static final int ROWS_MIN = 8;
  private static final int ROWS_DEFAULT = 64;
  private static final int ROWS_MAX = 256;
  private static final long PEER_MILLIS_MAX = 2_000;

  /** A node's answer takes so many times its encoded size, with what is made of it. */
  private static final int PARSED_FACTOR = 4;

  private final Catalog catalog;
  private final Stores stores;
  private final Members members;
  private final PeerCalls calls;
  private final HeatRecorder recorder;

  public HeatCalls(
      Catalog catalog, Stores stores, Members members, PeerCalls calls, HeatRecorder recorder) {
    this.catalog = catalog;
    this.stores = stores;
    this.members = members;
    this.calls = calls;
    this.recorder = recorder;
  }

  public Reply map(GetHeatMapRequest request, CallContext context) throws InterruptedException {
    int rowsMax = request.getLimit() == 0 ? ROWS_DEFAULT : request.getLimit();
    Check.range(FieldPath.of("limit"), rowsMax, ROWS_MIN, ROWS_MAX, "0 stands for " + ROWS_DEFAULT);
    ReadHeatRequest question = question(request, context);
    long millis = Math.min(PEER_MILLIS_MAX, context.millisLeft() / 2);
    Broadcast<byte[]> asked =
        Broadcast.call(
            members.others(), calls, NodeHeatServiceGrpc.getReadHeatMethod(), question, millis);
    List<ReadHeatResponse> answers = new ArrayList<>(List.of(recorder.read(question)));
    Broadcast.Outcomes<byte[]> encoded = asked.await();
    encoded.answers().values().forEach(one -> context.reserve((long) PARSED_FACTOR * one.length));
    Broadcast.Outcomes<ReadHeatResponse> others = encoded.parse(ReadHeatResponse::parseFrom);
    answers.addAll(others.answers().values());
    GetHeatMapResponse.Builder map =
        HeatMap.of(catalog.image(), question, answers, rowsMax, recorder.loadMax());
    for (HotRange.Builder hot : map.getHotRangesBuilderList()) {
      // Identifiers are personal data.
      if (!context.permit().allows(Need.NEED_READ, hot.getStore())) {
        hot.clearTimeline();
      }
    }
    return Reply.of(
        map.setNodeCount(1 + others.all().size())
            .addAllSilentNodeIds(others.failedIds())
            .addAllTooOldNodeIds(others.tooOldIds())
            .build());
  }

  public Reply readOwn(ReadHeatRequest request, CallContext context) {
    String hint = "a node asks for the steps of one heat map";
    Check.range(FieldPath.of("steps"), request.getSteps(), 0, Resolution.STEPS_MAX, hint);
    long stepMax = Resolution.stepFor(Resolution.HOURS.keptMillis());
    Check.range(FieldPath.of("step_ms"), request.getStepMs(), 0, stepMax, hint);
    return Reply.of(recorder.read(request));
  }

  private ReadHeatRequest question(GetHeatMapRequest request, CallContext context) {
    Check.known(
        FieldPath.of("measure"),
        request.getMeasure(),
        request.getMeasureValue(),
        HeatMeasure.HEAT_MEASURE_BYTES_VALUE);
    long span = request.getSpanMs() == 0 ? SPAN_MILLIS_DEFAULT : request.getSpanMs();
    Check.range(
        FieldPath.of("span_ms"),
        span,
        SPAN_MILLIS_MIN,
        Resolution.HOURS.keptMillis(),
        "ask for a minute to 14 days; 0 stands for five minutes");
    String store = request.getStore();
    return (request.getHotRangesOnly() ? ReadHeatRequest.newBuilder() : recorder.stepsOf(span))
        .setStoreId(store.isEmpty() ? 0 : stores.require(store, context).storeId())
        .setMeasure(request.getMeasure())
        .build();
  }
}
