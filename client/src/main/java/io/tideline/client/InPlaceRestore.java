package io.tideline.client;

import io.tideline.proto.v1.HistoryServiceGrpc;
import io.tideline.proto.v1.RestoreConversationRequest;
import io.tideline.proto.v1.RestoreConversationRequest.Step;
import io.tideline.proto.v1.RestoreConversationResponse;
import java.time.Instant;

/**
 * The steps by which one conversation gets other entries under its ids: {@link #freeze}, {@link
 * #clear}, a load with {@link HistoryClient}, and {@link #finish}. Each may be repeated. {@code
 * tideline restore --in-place} takes them all. They need the right manage.
 *
 * <p>Threading: safe for many threads.
 */
public final class InPlaceRestore {

  private final StoreCalls calls;
  private final Identifier conversation;

  InPlaceRestore(StoreCalls calls, Identifier conversation) {
    this.calls = calls;
    this.conversation = conversation;
  }

  /** Whether an earlier restore has removed the entries, and has not finished. */
  public boolean isCleared() {
    return take(request(Step.STEP_UNSPECIFIED)).getCleared();
  }

  /** Whether a restore has begun, and has not finished. */
  public boolean isFrozen() {
    return take(request(Step.STEP_UNSPECIFIED)).getFrozen();
  }

  /**
   * Has sends, edits and changes of members wait.
   *
   * @param prepared when the entries were taken from the backup; a later erasure refuses this step
   */
  public void freeze(Instant prepared) {
    take(request(Step.STEP_FREEZE).setPreparedTimeMs(prepared.toEpochMilli()));
  }

  /** Removes all entries and reactions. Members, meta and cursors stay. */
  public void clear() {
    take(request(Step.STEP_CLEAR));
  }

  /** Ends the freeze. After {@link #clear}, devices load the conversation again. */
  public void finish() {
    take(request(Step.STEP_FINISH));
  }

  private RestoreConversationRequest.Builder request(Step step) {
    return RestoreConversationRequest.newBuilder()
        .setStore(calls.store())
        .setTimeline(WireValues.toWire(conversation))
        .setStep(step);
  }

  private RestoreConversationResponse take(RestoreConversationRequest.Builder request) {
    return calls.write(HistoryServiceGrpc.getRestoreConversationMethod(), request.build(), null);
  }
}
