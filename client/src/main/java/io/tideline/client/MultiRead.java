package io.tideline.client;

import io.grpc.Status;
import io.tideline.proto.v1.CountUnreadResponse;
import io.tideline.proto.v1.HeadResult.ResultCase;
import io.tideline.proto.v1.HeadsResponse;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.LatestResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;

/** Reads of many timelines: each result beside the timeline asked for, each with its own error. */
final class MultiRead {

  private MultiRead() {}

  static List<Identifier> require(Collection<Identifier> timelines) {
    requireCount(timelines);
    return List.copyOf(timelines);
  }

  static void requireCount(Collection<Identifier> timelines) {
    Limits.inRange("number of timelines", timelines.size(), 1, Limits.ITEMS_MAX);
  }

  static List<LatestResult> latest(String store, List<Identifier> asked, LatestResponse response) {
    requireCount(asked.size(), response.getResultsCount());
    List<LatestResult> out = new ArrayList<>(asked.size());
    for (int i = 0; i < asked.size(); i++) {
      io.tideline.proto.v1.LatestResult result = response.getResults(i);
      out.add(
          new LatestResult(
              new TimelineKey(store, asked.get(i)),
              result.hasEntry() ? WireEntries.fromWire(result.getEntry()) : null,
              WireEntries.fromWire(result.getCoverage()),
              result.hasError() ? failure(result.getError(), store) : null));
    }
    return List.copyOf(out);
  }

  /** The timelines whose newest entry had no room in the reply. */
  static List<Identifier> leftOut(List<LatestResult> results) {
    return results.stream()
        .filter(MultiRead::isLeftOut)
        .map(result -> result.timeline().identifier())
        .toList();
  }

  private static boolean isLeftOut(LatestResult result) {
    return result.error() == null && result.entry() == null && result.coverage().hasMore();
  }

  /**
   * The results with others in place of those that were left out.
   *
   * @param others of {@link #leftOut}, in that order
   */
  static List<LatestResult> filledIn(List<LatestResult> results, List<LatestResult> others) {
    Iterator<LatestResult> next = others.iterator();
    return results.stream().map(result -> isLeftOut(result) ? next.next() : result).toList();
  }

  static List<HeadResult> heads(String store, List<Identifier> asked, HeadsResponse response) {
    requireCount(asked.size(), response.getResultsCount());
    List<HeadResult> out = new ArrayList<>(asked.size());
    for (int i = 0; i < asked.size(); i++) {
      io.tideline.proto.v1.HeadResult result = response.getResults(i);
      TimelineKey timeline = new TimelineKey(store, asked.get(i));
      out.add(
          result.getResultCase() == ResultCase.HEAD
              ? new HeadResult(timeline, WireEntries.fromWire(timeline, result.getHead()), null)
              : new HeadResult(timeline, null, failure(result.getError(), store)));
    }
    return List.copyOf(out);
  }

  static List<SyncResult> sync(SyncSpec spec, List<EntryPages.Part> parts) {
    requireCount(spec.size(), parts.size());
    SyncResult[] out = new SyncResult[spec.size()];
    for (int i = 0; i < out.length; i++) {
      EntryPages.Part part = parts.get(i);
      ItemError error = part.error();
      out[i] =
          new SyncResult(
              new TimelineKey(spec.store(), spec.timeline(i)),
              part.entries().isEmpty() ? List.of() : List.copyOf(part.entries()),
              part.coverage(),
              error == null ? null : failure(error, spec.store()));
    }
    return List.of(out);
  }

  static List<CursorResult> cursors(
      String store,
      List<Identifier> asked,
      List<io.tideline.proto.v1.CursorResult> results,
      WriteKind kind) {
    requireCount(asked.size(), results.size());
    List<CursorResult> out = new ArrayList<>(asked.size());
    for (int i = 0; i < asked.size(); i++) {
      io.tideline.proto.v1.CursorResult result = results.get(i);
      TimelineKey timeline = new TimelineKey(store, asked.get(i));
      out.add(
          result.hasCursor()
              ? new CursorResult(timeline, CursorClient.cursor(timeline, result.getCursor()), null)
              : new CursorResult(timeline, null, failure(result.getError(), store, kind)));
    }
    return List.copyOf(out);
  }

  static List<UnreadResult> unread(
      String store, List<Identifier> asked, CountUnreadResponse response) {
    requireCount(asked.size(), response.getResultsCount());
    List<UnreadResult> out = new ArrayList<>(asked.size());
    for (int i = 0; i < asked.size(); i++) {
      io.tideline.proto.v1.UnreadResult result = response.getResults(i);
      io.tideline.proto.v1.Unread unread = result.getUnread();
      out.add(
          new UnreadResult(
              new TimelineKey(store, asked.get(i)),
              result.hasUnread()
                  ? new Unread(
                      unread.getCount(),
                      unread.getLastSequenceId(),
                      unread.getCursorSequenceId(),
                      unread.getUncheckedCount())
                  : null,
              result.hasUnread() ? null : failure(result.getError(), store)));
    }
    return List.copyOf(out);
  }

  static TidelineException failure(ItemError error, String store) {
    return failure(error, store, WriteKind.READ);
  }

  static TidelineException failure(ItemError error, String store, WriteKind kind) {
    return RetryRules.judge(ErrorDecoder.ofItem(error, store), kind, true).toException();
  }

  static void requireCount(int asked, int answered) {
    if (asked != answered) {
      throw Failure.local(
              ErrorCode.INTERNAL,
              Status.Code.INTERNAL,
              "the server answered " + answered + " results to " + asked + " timelines")
          .toException();
    }
  }
}
