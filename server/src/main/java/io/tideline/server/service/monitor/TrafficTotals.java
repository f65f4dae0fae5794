package io.tideline.server.service.monitor;

import static java.util.stream.Collectors.toUnmodifiableMap;

import com.google.common.collect.Sets;
import io.tideline.proto.v1.CallCounts;
import io.tideline.proto.v1.ErrorCount;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.TrafficStep;
import io.tideline.server.metrics.CallTotals;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongBinaryOperator;

/** Sorts calls into the counts of a {@link TrafficStep}, and calculates with those. */
final class TrafficTotals {

  private static final Set<String> SERVER_ERRORS =
      Set.of(
          "UNAVAILABLE",
          "RESOURCE_EXHAUSTED",
          "DEADLINE_EXCEEDED",
          "DATA_LOSS",
          "INTERNAL",
          "UNKNOWN");

  private TrafficTotals() {}

  /**
   * @param counted what the methods that count need, by their names
   */
  static TrafficStep of(List<CallTotals> calls, Map<String, Need> counted, long entriesWritten) {
    TrafficStep total = TrafficStep.newBuilder().setEntriesWritten(entriesWritten).build();
    for (CallTotals some : calls) {
      Need need = counted.get(some.method());
      if (need != null) {
        total = combine(total, of(some, need), Long::sum);
      }
    }
    return total;
  }

  private static TrafficStep of(CallTotals calls, Need need) {
    TrafficStep.Builder step = TrafficStep.newBuilder();
    (need == Need.NEED_READ ? step.getReadsBuilder() : step.getWritesBuilder())
        .addAllBuckets(calls.buckets());
    long count = calls.buckets().stream().mapToLong(Long::longValue).sum();
    if (SERVER_ERRORS.contains(calls.code())) {
      step.setServerErrors(count);
    } else if (!calls.code().equals("OK")) {
      step.setClientErrors(count);
    }
    calls
        .reasons()
        .forEach((reason, failed) -> step.addErrorsBuilder().setReason(reason).setCalls(failed));
    return step.build();
  }

  /** Applies an operator to each pair of counts, and keeps the other fields of the first step. */
  static TrafficStep combine(TrafficStep a, TrafficStep b, LongBinaryOperator operator) {
    return a.toBuilder()
        .setWrites(combine(a.getWrites(), b.getWrites(), operator))
        .setReads(combine(a.getReads(), b.getReads(), operator))
        .setEntriesWritten(operator.applyAsLong(a.getEntriesWritten(), b.getEntriesWritten()))
        .setServerErrors(operator.applyAsLong(a.getServerErrors(), b.getServerErrors()))
        .setClientErrors(operator.applyAsLong(a.getClientErrors(), b.getClientErrors()))
        .clearErrors()
        .addAllErrors(combine(byReason(a), byReason(b), operator))
        .build();
  }

  private static CallCounts combine(CallCounts a, CallCounts b, LongBinaryOperator operator) {
    int length = Math.max(a.getBucketsCount(), b.getBucketsCount());
    while (length > 0 && operator.applyAsLong(bucket(a, length - 1), bucket(b, length - 1)) == 0) {
      length--;
    }
    CallCounts.Builder result = CallCounts.newBuilder();
    for (int i = 0; i < length; i++) {
      result.addBuckets(operator.applyAsLong(bucket(a, i), bucket(b, i)));
    }
    return result.build();
  }

  private static List<ErrorCount> combine(
      Map<Integer, Long> a, Map<Integer, Long> b, LongBinaryOperator operator) {
    List<ErrorCount> result = new ArrayList<>();
    for (int reason : new TreeSet<>(Sets.union(a.keySet(), b.keySet()))) {
      long calls = operator.applyAsLong(a.getOrDefault(reason, 0L), b.getOrDefault(reason, 0L));
      if (calls != 0) {
        result.add(ErrorCount.newBuilder().setReasonValue(reason).setCalls(calls).build());
      }
    }
    return result;
  }

  /** By number, since a newer node may have further reasons. */
  private static Map<Integer, Long> byReason(TrafficStep step) {
    return step.getErrorsList().stream()
        .collect(toUnmodifiableMap(ErrorCount::getReasonValue, ErrorCount::getCalls));
  }

  private static long bucket(CallCounts counts, int index) {
    return index < counts.getBucketsCount() ? counts.getBuckets(index) : 0;
  }
}
