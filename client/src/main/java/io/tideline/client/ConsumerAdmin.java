package io.tideline.client;

import io.tideline.proto.v1.AlterConsumerRequest;
import io.tideline.proto.v1.AlterConsumerResponse;
import io.tideline.proto.v1.ChangeEventKind;
import io.tideline.proto.v1.ChangeStart;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import java.time.Instant;
import java.util.List;

/**
 * Changes a named consumer. It needs the right manage. After a skip or a move, workers repeat what
 * they had not committed. Thread-safe.
 */
public final class ConsumerAdmin {

  private final StoreCalls calls;
  private final String name;

  ConsumerAdmin(StoreCalls calls, String name) {
    this.calls = calls;
    this.name = name;
  }

  /** Creates it unless it exists. It begins now, and waits for its first worker. */
  public void create() {
    alter(request().setCreate(ChangeStart.CHANGE_START_NOW));
  }

  /** Creates it unless it exists. It begins with a snapshot, and waits for its first worker. */
  public void createWithSnapshot() {
    alter(request().setCreate(ChangeStart.CHANGE_START_SNAPSHOT));
  }

  /**
   * Admits only the workers of one account, and creates the consumer unless it exists.
   *
   * @param account empty for any that may read the store; with {@link
   *     StoreSettings#ownedConsumers}, for any that may also manage it
   */
  public void setOwner(String account) {
    alter(request().setCreate(ChangeStart.CHANGE_START_NOW).setOwner(account));
  }

  /** Leaves out the events that {@link ConsumerStatus#failures} names, and returns them. */
  public List<ChangeEvent> skipFailed() {
    return alter(request().setSkipFailed(true)).getSkippedList().stream()
        .map(ChangeEvent::new)
        .toList();
  }

  /** Leaves out the events that carry an entry and have happened so far. */
  public void skipEntry(Identifier timeline, long sequenceId) {
    AlterConsumerRequest.Builder request = request();
    request
        .getSkipBuilder()
        .setKind(ChangeEventKind.CHANGE_EVENT_KIND_APPENDED)
        .setTimeline(WireValues.toWire(timeline))
        .setSequenceId(sequenceId);
    alter(request);
  }

  /** Goes on with the changes from a time on, which must be within the stream's retention. */
  public void moveTo(Instant time) {
    alter(request().setMoveToTimeMs(Math.max(1, time.toEpochMilli())));
  }

  /** Leaves out all changes so far. */
  public void moveToNow() {
    alter(request().setMoveToTimeMs(0));
  }

  private AlterConsumerRequest.Builder request() {
    return AlterConsumerRequest.newBuilder().setStore(calls.store()).setConsumer(name);
  }

  private AlterConsumerResponse alter(AlterConsumerRequest.Builder request) {
    return calls.write(ConsumerServiceGrpc.getAlterConsumerMethod(), request.build(), null);
  }
}
