package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreServiceGrpc;

/** The annotation by which a conversation store knows that it is a feed. Thread-safe. */
final class FeedMark {
  private static final String NAME = "tideline.feed";

  private final StoreClient stores;
  private final StoreCalls calls;

  /** Only success is remembered, for another program may set the mark at any time. */
  private volatile boolean wasSeen;

  FeedMark(StoreClient stores, StoreCalls calls) {
    this.stores = stores;
    this.calls = calls;
  }

  boolean isSet() {
    return isOn(stores.wireStore(calls.store()));
  }

  /** The node refuses it if the store holds a chat. */
  void set() {
    Store store;
    do {
      store = stores.wireStore(calls.store());
    } while (!isOn(store) && !trySet(store));
    wasSeen = true;
  }

  void require() {
    if (!wasSeen && !isSet()) {
      throw Failure.local(
              ErrorCode.CONDITION_FAILED,
              Status.Code.FAILED_PRECONDITION,
              "store "
                  + calls.store()
                  + " is not a feed; if it is meant to be one, call the feed's createStores, or run"
                  + " `tideline messenger create PREFIX --feed`")
          .withField("store")
          .toException();
    }
    wasSeen = true;
  }

  private static boolean isOn(Store store) {
    return store.getOptions().getAnnotations().containsValues(NAME);
  }

  /** False if another change of the annotations came first. */
  private boolean trySet(Store store) {
    AlterStoreRequest.Builder request = MessengerSetup.alterationOfAnnotations(store);
    request
        .getOptionsBuilder()
        .getAnnotationsBuilder()
        .putValues(NAME, ByteString.copyFromUtf8("1"));
    try {
      calls.write(StoreServiceGrpc.getAlterStoreMethod(), request.build(), null);
      return true;
    } catch (TidelineException refused) {
      if (!refused.field().equals("expected_annotations")) {
        throw refused;
      }
      return false;
    }
  }
}
