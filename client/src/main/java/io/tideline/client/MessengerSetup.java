package io.tideline.client;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tideline.proto.v1.AdoptMembersRequest;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.Annotations;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreServiceGrpc;
import java.util.Optional;

/**
 * Creates a messenger's stores, or takes over existing ones. Several programs may do so at once,
 * and each resumes what another has begun.
 */
final class MessengerSetup {

  /** Follows the prefix in the name of a conversation store. */
  static final String CONVERSATIONS = "_conversations";

  /** The annotation of a conversation store that has delivery, but not yet all of its members. */
  private static final String ADOPTING = "adopting";

  private final StoreClient stores;
  private final StoreCalls calls;
  private final MessengerSettings settings;
  private final DeliverySettings delivery;

  MessengerSetup(StoreClient stores, StoreCalls calls, MessengerSettings settings) {
    this.stores = stores;
    this.calls = calls;
    this.settings = settings;
    String prefix = calls.store().replaceFirst(CONVERSATIONS + "$", "");
    this.delivery =
        DeliverySettings.of(prefix + "_inboxes", prefix + "_memberships")
            .withFanOutMembersMax(settings.fanOutMembersMax)
            .withBacklogEntriesMax(settings.backlogEntriesMax);
  }

  void run() {
    Optional<Store> present = find(calls.store());
    present.ifPresent(store -> AskedSettings.requireOfConversations(settings, store));
    DeliveryOptions names =
        present
            .map(Store::getOptions)
            .filter(options -> options.hasDelivery())
            .map(options -> options.getDelivery())
            .orElse(delivery.toWire());
    Store inboxes =
        createIfAbsent(spec(names.getInboxStore(), "user").ttl(settings.newInboxTtl()).build());
    AskedSettings.requireOfInboxes(settings, inboxes);
    Store memberships =
        createIfAbsent(spec(names.getMembershipStore(), "user", "conversation").build());
    StoreSpec.Builder spec = spec(calls.store(), "conversation").delivery(delivery);
    settings.newIndex().ifPresent(spec::messageIndex);
    settings.metaIndex.ifPresent(spec::metaIndex);
    Store store = createIfAbsent(spec.build());
    while (!store.getOptions().hasDelivery()) {
      requireNotSwitchedOff(store);
      requireLoaded(store);
      requireLoaded(memberships);
      store = alter(store, takeOver(store));
    }
    AskedSettings.requireOfConversations(settings, store); // Another program may have been faster.
    if (isAdopting(store)) {
      adoptMembers();
    }
    while (isAdopting(store)) {
      AlterStoreRequest.Builder request = alterationOfAnnotations(store);
      request.getOptionsBuilder().getAnnotationsBuilder().removeValues(ADOPTING);
      store = alter(store, request.build());
    }
    if (settings.changeRetention.isPresent() && !store.getOptions().hasChanges()) {
      stores.alter(
          calls.store(), StoreAlteration.builder().changes(settings.changeRetention.get()).build());
    }
  }

  private static StoreSpec.Builder spec(String store, String... fields) {
    StoreSpec.Builder spec = StoreSpec.builder(store);
    for (String field : fields) {
      spec.identifierField(field, IdentifierType.STRING);
    }
    return spec;
  }

  private Optional<Store> find(String name) {
    try {
      return Optional.of(stores.wireStore(name));
    } catch (TidelineException absent) {
      if (absent.code() != ErrorCode.STORE_NOT_FOUND) {
        throw absent;
      }
      return Optional.empty();
    }
  }

  private Store createIfAbsent(StoreSpec spec) {
    return find(spec.name()).orElseGet(() -> create(spec));
  }

  private Store create(StoreSpec spec) {
    try {
      stores.create(spec);
    } catch (TidelineException raced) {
      if (raced.code() != ErrorCode.STORE_ALREADY_EXISTS) {
        throw raced;
      }
      // A dropped store holds its name too, as that refusal tells.
      return find(spec.name()).orElseThrow(() -> raced);
    }
    return stores.wireStore(spec.name());
  }

  /** A program's start must not undo an operator's decision. */
  private static void requireNotSwitchedOff(Store store) {
    if (store.getOptions().getDeliveryId() != 0) {
      throw Failure.local(
              ErrorCode.CONDITION_FAILED,
              Status.Code.FAILED_PRECONDITION,
              "delivery of store "
                  + store.getName()
                  + " was switched off; switch it on with `tideline store alter`")
          .toException();
    }
  }

  /** Members who are loaded after the take-over would never get a message. */
  private static void requireLoaded(Store store) {
    if (!store.getOptions().getLoading().isEmpty()) {
      throw Failure.local(
              ErrorCode.CONDITION_FAILED,
              Status.Code.FAILED_PRECONDITION,
              "store " + store.getName() + " is being loaded; finish that first")
          .toException();
    }
  }

  private static boolean isAdopting(Store store) {
    return store.getOptions().getAnnotations().containsValues(ADOPTING);
  }

  private AlterStoreRequest takeOver(Store store) {
    AlterStoreRequest.Builder request = alterationOfAnnotations(store).addUpdateFields("delivery");
    request
        .getOptionsBuilder()
        .setDelivery(delivery.toWire())
        .getAnnotationsBuilder()
        .putValues(ADOPTING, ByteString.copyFromUtf8("1"));
    return request.build();
  }

  static AlterStoreRequest.Builder alterationOfAnnotations(Store store) {
    Annotations present = store.getOptions().getAnnotations();
    AlterStoreRequest.Builder request =
        AlterStoreRequest.newBuilder()
            .setName(store.getName())
            .setStoreId(store.getStoreId())
            .setExpectedAnnotations(present)
            .addUpdateFields("annotations");
    request.getOptionsBuilder().setAnnotations(present);
    return request;
  }

  /** Returns the store after this alteration, or after another that came first. */
  private Store alter(Store described, AlterStoreRequest request) {
    try {
      return calls.write(StoreServiceGrpc.getAlterStoreMethod(), request, null).getStore();
    } catch (TidelineException e) {
      if (e.code() == ErrorCode.CONDITION_FAILED) {
        Store present = stores.wireStore(described.getName());
        if (!present.getOptions().equals(described.getOptions())) {
          return present;
        }
      }
      throw e;
    }
  }

  private void adoptMembers() {
    AdoptMembersRequest.Builder request = AdoptMembersRequest.newBuilder().setStore(calls.store());
    do {
      request.setPageToken(
          calls
              .write(MemberServiceGrpc.getAdoptMembersMethod(), request.build(), null)
              .getNextPageToken());
    } while (!request.getPageToken().isEmpty());
  }
}
