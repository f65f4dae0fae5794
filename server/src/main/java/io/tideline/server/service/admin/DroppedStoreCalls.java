package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;

import io.tideline.manager.CatalogImage;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.RecoverStore;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.PurgeStoreRequest;
import io.tideline.proto.v1.PurgeStoreResponse;
import io.tideline.proto.v1.RecoverStoreRequest;
import io.tideline.proto.v1.RecoverStoreResponse;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.controller.Controller;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.StoreProtos;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.StoreValidator;
import java.util.Optional;

/** Brings a dropped store back, or deletes it before its grace period ends. */
public final class DroppedStoreCalls {

  private final Catalog catalog;
  private final Controller controller;
  private final Stores stores;

  public DroppedStoreCalls(Catalog catalog, Controller controller, Stores stores) {
    this.catalog = catalog;
    this.controller = controller;
    this.stores = stores;
  }

  public Reply recover(RecoverStoreRequest request, CallContext context) throws Exception {
    StoreValidator.validate(request);
    stores.awaitCurrent();
    String name = request.getName();
    StoreDescriptor found = catalog.image().find(name).orElseThrow(() -> gone(name).toException());
    boolean isRepeated =
        !request.getRequestId().isEmpty()
            && request.getRequestId().equals(found.facts().getRequestId());
    if (!isRepeated) {
      requireDropped(found, "there is nothing to recover");
    }
    RecoverStore change =
        RecoverStore.newBuilder()
            .setStoreId(found.storeId())
            .setRequestId(request.getRequestId())
            .build();
    StoreDescriptor store = StoreCalls.change(controller.recoverStore(change), request, context);
    return Reply.of(RecoverStoreResponse.newBuilder().setStore(StoreProtos.store(store)).build());
  }

  public Reply purge(PurgeStoreRequest request, CallContext context) throws Exception {
    String name = request.getName();
    StoreValidator.validateName(FieldPath.of("name"), name);
    stores.awaitCurrent();
    CatalogImage image = catalog.image();
    long storeId = request.getStoreId();
    Optional<StoreDescriptor> found = storeId == 0 ? image.find(name) : image.find(storeId);
    boolean isDeleted = found.isEmpty() && storeId > 0 && storeId < image.nextStoreId();
    if (!isDeleted) {
      StoreDescriptor store =
          found.filter(one -> one.name().equals(name)).orElseThrow(() -> gone(name).toException());
      if (store.state() != StoreState.PURGING) {
        requireDropped(store, "drop it first");
      }
      var _ = StoreCalls.outcome(controller.purgeStore(store.storeId()), request, context);
    }
    return Reply.of(PurgeStoreResponse.getDefaultInstance());
  }

  private static void requireDropped(StoreDescriptor store, String advice) {
    if (store.state() != StoreState.DROPPED) {
      throw Failure.of(
              ERROR_REASON_CONDITION_FAILED,
              "store \"" + store.name() + "\" is not dropped; " + advice)
          .withStore(store.name())
          .withField("name")
          .withValue(store.name())
          .toException();
    }
  }

  private static Failure gone(String name) {
    return Failure.of(
            ERROR_REASON_STORE_NOT_FOUND,
            "there is no dropped store \""
                + name
                + "\". If its data is deleted already, only a backup has it")
        .withStore(name)
        .withField("name")
        .withValue(name);
  }
}
