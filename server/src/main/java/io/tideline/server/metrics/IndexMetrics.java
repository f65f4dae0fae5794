package io.tideline.server.metrics;

import io.tideline.proto.v1.IndexState;
import io.tideline.server.search.index.IndexStatus;
import io.tideline.server.search.index.NodeIndexes;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/** The metrics of a node's search indexes, summed over all of them. */
public final class IndexMetrics {

  private IndexMetrics() {}

  public static void bind(NodeIndexes indexes, NodeMetrics metrics) {
    sum(indexes, metrics, "documents", "Documents in indexes", "", IndexStatus::documents);
    sum(indexes, metrics, "size", "Bytes of committed index files", "bytes", IndexStatus::bytes);
    sum(indexes, metrics, "segments", "Segments mapped for searches", "", IndexStatus::segments);
    sum(indexes, metrics, "backlog", "Changes that wait to be indexed", "", IndexStatus::backlog);
    sum(
        indexes,
        metrics,
        "building",
        "Indexes that are being built",
        "",
        in(IndexState.INDEX_STATE_BUILDING));
    sum(
        indexes,
        metrics,
        "failed",
        "Indexes that wait to be built again",
        "",
        in(IndexState.INDEX_STATE_FAILED));
    metrics.gauge("tideline.index.feed", "Heap of changes that wait", "bytes", indexes::feedBytes);
    metrics.gauge("tideline.index.buffer", "Heap of index buffers", "bytes", indexes::bufferBytes);
    metrics.gauge(
        "tideline.index.merges.waiting",
        "Merges that wait for a thread",
        "",
        indexes::mergesWaiting);
    for (NodeIndexes.Event event : NodeIndexes.Event.values()) {
      LongSupplier count = () -> indexes.counted(event);
      switch (event) {
        case INDEXED ->
            metrics.counter("tideline.index.indexed", "Documents added or replaced", count);
        case DIRTY_VALUE ->
            metrics.counter("tideline.index.dirty.values", "Values left out", count);
        case REFRESH ->
            metrics.counter("tideline.index.refreshes", "Refreshes for searches", count);
        case COMMIT -> metrics.counter("tideline.index.commits", "Commits", count);
        case LATE_COMMIT ->
            metrics.counter(
                "tideline.index.commits.late", "Commits that a flush did not wait for", count);
        case REBUILD ->
            metrics.counter("tideline.index.rebuilds", "Indexes built from rows", count);
        case FAILURE -> metrics.counter("tideline.index.failures", "Indexes given up", count);
      }
    }
  }

  private static ToLongFunction<IndexStatus> in(IndexState state) {
    return status -> status.state() == state ? 1 : 0;
  }

  private static void sum(
      NodeIndexes indexes,
      NodeMetrics metrics,
      String name,
      String description,
      String unit,
      ToLongFunction<IndexStatus> figure) {
    metrics.gauge("tideline.index." + name, description, unit, () -> indexes.sum(figure));
  }
}
