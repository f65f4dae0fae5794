package io.tideline.client;

import io.grpc.Status;
import io.tideline.proto.v1.BatchAppendResponse;
import io.tideline.proto.v1.BatchAppendResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/** One attempt of a batch append, and what it means for each of the items. */
final class BatchCall {

  private BatchCall() {}

  /**
   * An attempt's replies.
   *
   * @param items one per item, in order
   * @param wholeCall whether the call as such failed, so that all have the same failure
   */
  record Replies(List<ItemReply> items, boolean wholeCall) {
    boolean hasRetryable() {
      for (ItemReply item : items) {
        if (item.isRetryable()) {
          return true;
        }
      }
      return false;
    }
  }

  /** Whether all of them may be sent again whatever became of them. */
  static boolean mayRepeat(List<AppendItem> items) {
    for (AppendItem item : items) {
      if (kind(item) != WriteKind.REPEATABLE) {
        return false;
      }
    }
    return true;
  }

  static WriteKind kind(AppendItem item) {
    return item.messageKey().isPresent() ? WriteKind.REPEATABLE : WriteKind.SINGLE;
  }

  /**
   * Sends the batch once, whatever the settings' retry policy, to the node that leads the partition
   * of its first item; that one passes on what others lead. The future fails only if it is
   * cancelled.
   */
  static CompletableFuture<Replies> send(
      Caller caller, List<AppendItem> items, List<byte[]> wire, CallSettings settings) {
    String store = items.get(0).timeline().store();
    // As repeatable, the verdict tells of each item whether trying again may help; what that means
    // for
    // an item without a key is decided below.
    CompletableFuture<BatchAppendResponse> call =
        caller.call(
            WireBatches.METHOD,
            WireBatches.request(store, wire, caller.clock().epochMillis()),
            WriteKind.REPEATABLE,
            store,
            items.get(0).timeline(),
            settings.withRetryPolicy(RetryPolicy.never()));
    return Futures.handle(
        call,
        response -> noteRoute(caller, items, replies(items, response.getResultsList(), settings)),
        failure -> failed(items, failure));
  }

  /** The call went by the route of its first item: suspects that if the item was unavailable. */
  static Replies noteRoute(Caller caller, List<AppendItem> items, Replies replies) {
    Failure first = replies.items().get(0).failure();
    if (first != null && first.status() == Status.Code.UNAVAILABLE) {
      caller.routes().suspect(items.get(0).timeline());
    }
    return replies;
  }

  /** What the server's results mean, one for each item. */
  static Replies replies(
      List<AppendItem> items, List<BatchAppendResult> results, CallSettings settings) {
    if (results.size() != items.size()) {
      Failure failure =
          Failure.local(
              ErrorCode.INTERNAL,
              Status.Code.INTERNAL,
              "the server answered " + results.size() + " results to " + items.size() + " items");
      return allFailed(items, RetryRules.judge(failure, WriteKind.REPEATABLE, true));
    }
    List<ItemReply> out = new ArrayList<>(items.size());
    for (int i = 0; i < items.size(); i++) {
      out.add(reply(items.get(i), results.get(i), settings));
    }
    return new Replies(out, false);
  }

  private static ItemReply reply(AppendItem item, BatchAppendResult result, CallSettings settings) {
    if (result.hasOk()) {
      settings.saw(result.getOk().getSessionToken());
      return new ItemReply(WireEntries.fromWire(result.getOk()), null);
    }
    settings.saw(result.getError().getDetail().getSessionToken());
    Failure failure = ErrorDecoder.ofItem(result.getError(), item.timeline().store());
    return new ItemReply(null, RetryRules.judge(failure, kind(item), true));
  }

  /** What the failure of the whole call means for each of the items. */
  static Replies failed(List<AppendItem> items, Throwable failure) {
    if (failure instanceof TidelineException e) {
      return allFailed(items, e.failure());
    }
    Failure told =
        failure instanceof CancellationException
            ? Failure.local(ErrorCode.CANCELLED, Status.Code.CANCELLED, "the call was cancelled")
            : Failure.local(
                ErrorCode.INTERNAL, Status.Code.INTERNAL, String.valueOf(failure.getMessage()));
    return allFailed(items, told.withVerdict(false, true));
  }

  private static Replies allFailed(List<AppendItem> items, Failure failure) {
    List<ItemReply> out = new ArrayList<>(items.size());
    for (AppendItem item : items) {
      boolean retryable =
          failure.isRetryable()
              && (kind(item) == WriteKind.REPEATABLE || !failure.isOutcomeUnknown());
      out.add(new ItemReply(null, failure.withVerdict(retryable, failure.isOutcomeUnknown())));
    }
    return new Replies(out, true);
  }
}
