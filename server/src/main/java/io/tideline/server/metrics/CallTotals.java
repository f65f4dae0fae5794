package io.tideline.server.metrics;

import java.util.List;

/**
 * The calls of clients that have ended since the node started, of one method and status code.
 *
 * @param method for example "TimelineService/Append"
 * @param buckets for each of {@link RpcMetrics#BUCKET_MILLIS}, and then for the slower calls
 */
public record CallTotals(String method, String code, List<Long> buckets) {}
