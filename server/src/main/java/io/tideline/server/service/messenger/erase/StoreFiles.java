package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_BLOCKED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_RUNNING;

import com.google.common.base.Utf8;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CompactStoreRequest;
import io.tideline.proto.v1.CompactStoreResponse;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.NodeCompaction;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.RemoveCursorsResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.messenger.UserNames;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/** The steps that clear the files of one store, on all nodes. */
record StoreFiles(Steps steps, StoreDescriptor store) {
  /** Then a compaction begins anew, about every five minutes: a cancelled one would never end. */
  private static final int BLOCKED_POLLS_MAX = 300;

  /** Returns the id of the erasure. */
  long beginErasure(List<TimelineId> timelines) throws Exception {
    EraseRequest request =
        EraseRequest.newBuilder()
            .addAllTimelines(timelines)
            .setRequestId(UUID.randomUUID().toString())
            .build();
    return steps.ask(context -> steps.handlers().erasures().record(store, request, context));
  }

  void awaitErasure(long erasureId) throws Exception {
    steps.report("erasing in store " + store.name());
    steps.run(context -> steps.handlers().erasures().awaitNodes(store, erasureId, context));
  }

  /** Returns when no file has what was removed before. */
  void compact() throws Exception {
    steps.report("compacting store " + store.name());
    String id = UUID.randomUUID().toString();
    AtomicLong blockedPolls = new AtomicLong();
    steps.run(
        context -> {
          CompactStoreRequest request =
              CompactStoreRequest.newBuilder()
                  .setStore(store.name())
                  .setRequestId(id + "/" + blockedPolls.get() / BLOCKED_POLLS_MAX)
                  .build();
          Reply reply = steps.handlers().compactions().compact(request, context);
          requireDone(
              CompactStoreResponse.parser()
                  .parseFrom(reply.bytes(), 0, reply.size())
                  .getNodesList(),
              blockedPolls);
        });
  }

  private void requireDone(List<NodeCompaction> nodes, AtomicLong blockedPolls) {
    for (NodeCompaction node : nodes) {
      if (node.getState() == NodeCompaction.State.STATE_RUNNING) {
        steps.report(
            "compacting store %s on node %s%s"
                .formatted(
                    store.name(),
                    node.getNodeId(),
                    node.getDetail().isEmpty() ? "" : "; " + node.getDetail()));
        throw Failure.of(ERROR_REASON_ERASURE_RUNNING, steps.progress()).toException();
      }
    }
    for (NodeCompaction node : nodes) {
      if (node.getState() != NodeCompaction.State.STATE_DONE) {
        blockedPolls.incrementAndGet();
        throw Failure.of(
                ERROR_REASON_ERASURE_BLOCKED,
                "the erasure is not complete: node %s has not compacted store %s (%s)"
                    .formatted(node.getNodeId(), store.name(), node.getDetail()))
            .toException();
      }
    }
  }

  /** Those of a user and of their devices, in all timelines. */
  void removeCursors(IdentifierValue user) throws Exception {
    String reader = UserNames.textOf(user).orElse("");
    if (reader.isEmpty() || Utf8.encodedLength(reader) > Limits.READER_BYTES_MAX) {
      return; // No cursor has such a name.
    }
    steps.report("removing cursors");
    RemoveCursorsRequest.Builder remove =
        RemoveCursorsRequest.newBuilder()
            .setStore(store.name())
            .setReader(reader)
            .setWithDevices(true)
            .setAllTimelines(true);
    do {
      Reply reply =
          steps.ask(context -> steps.handlers().cursors().remove(remove.build(), context));
      remove.setPageToken(
          RemoveCursorsResponse.parser()
              .parseFrom(reply.bytes(), 0, reply.size())
              .getNextPageToken());
    } while (!remove.getPageToken().isEmpty());
  }
}
