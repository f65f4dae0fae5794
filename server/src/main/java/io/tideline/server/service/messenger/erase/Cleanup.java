package io.tideline.server.service.messenger.erase;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.OpenCleanup;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.server.service.admin.ErasureCalls;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.DeliveryStores;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a job works on.
 *
 * @param last the erasure in {@link #lastStore} that ends the job. Its request id names the job
 * @param user null if conversations are erased
 */
record Cleanup(
    Handlers handlers, DeliveryStores stores, EraseRequest last, @Nullable EraseUserRequest user) {

  StoreDescriptor lastStore() {
    return user == null ? stores.conversations() : stores.memberships();
  }

  /** Removes all that the last erasure would not reach, and then records that. */
  void run(Steps steps) throws Exception {
    CopyErasure copies = new CopyErasure(steps);
    // Now, for the catalog remembers few requests, and this job makes many.
    steps.run(copies::requireOwnCleanups);
    if (user == null) {
      new ConversationErasure(steps, ErasureCalls.keys(last, lastStore())).run();
    } else {
      new UserErasure(
              steps, user, ByteString.copyFrom(stores.user(FieldPath.of("user"), user.getUser())))
          .run();
    }
    List<Long> storeIds;
    do {
      storeIds = steps.ask(_ -> handlers.erasures().storesToClean(stores.conversations()));
      copies.run();
    } while (!end(steps, storeIds));
  }

  /** False if the stores, their copies or the delivery of those have changed since the listing. */
  private boolean end(Steps steps, List<Long> cleanedStoreIds) throws Exception {
    return steps
        .ask(
            context -> handlers.erasures().recordAfter(cleanedStoreIds, lastStore(), last, context))
        .isPresent();
  }

  OpenCleanup toRecord(String nodeId) {
    OpenCleanup.Builder record =
        OpenCleanup.newBuilder()
            .setConversationStoreId(stores.conversations().storeId())
            .setStoreId(lastStore().storeId())
            .setLast(last)
            .setRequestId(last.getRequestId())
            .setSubject(last.toBuilder().clearRequestId().build().toByteString())
            .setNodeId(nodeId);
    if (user != null) {
      record
          .setUser(user)
          .getUserFactsBuilder()
          .setWithMessages(user.getWithMessages())
          .setReactionPrefix(user.getReactionPrefix());
    }
    return record.build();
  }

  /** Whether a job has done the work, on whichever node. The names may be in use again. */
  boolean isDone() {
    return handlers.erasures().isRecorded(lastStore(), last.getRequestId());
  }

  /** The stores with their present partitions. Refuses namesakes that have replaced them. */
  DeliveryStores present(CallContext context) {
    DeliveryStores now = handlers.stores().requireDelivery(stores.conversations().name(), context);
    if (!ids(now).equals(ids(stores))) {
      throw Failure.of(
              ERROR_REASON_CONDITION_FAILED,
              "one of the three stores was replaced during the erasure; erase again")
          .toException();
    }
    return now;
  }

  private static List<Long> ids(DeliveryStores all) {
    return List.of(
        all.conversations().storeId(), all.inboxes().storeId(), all.memberships().storeId());
  }
}
