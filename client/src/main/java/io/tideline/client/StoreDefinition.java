package io.tideline.client;

import io.tideline.proto.v1.Store;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A store with all its options, as one call has found them. Immutable. */
public final class StoreDefinition {
  private final Store wire;

  StoreDefinition(Store wire) {
    this.wire = wire;
  }

  /** Its name, its identifier schema, and the options that {@link StoreOptions} has. */
  public StoreInfo info() {
    return WireStores.fromWire(wire);
  }

  /** Whether a restore has made it, or has put one of its conversations back in place. */
  public boolean isRestored() {
    return wire.getRestored();
  }

  /** What programs note about the store, sorted by name. */
  public Map<String, byte[]> annotations() {
    Map<String, byte[]> annotations = new TreeMap<>();
    wire.getOptions()
        .getAnnotations()
        .getValuesMap()
        .forEach((name, value) -> annotations.put(name, value.toByteArray()));
    return annotations;
  }

  /** How far a reader of the store's changes may fall behind; empty if the stream is off. */
  public Optional<Duration> changeRetention() {
    return wire.getOptions().hasChanges()
        ? Optional.of(Duration.ofMillis(wire.getOptions().getChanges().getRetentionMs()))
        : Optional.empty();
  }

  /** Whether {@link StoreSettings#ownedConsumers} is set. */
  public boolean hasOwnedConsumers() {
    return wire.getOptions().getOwnedConsumers();
  }

  /** The age at which the store's entries move to HDD; empty if they never do. */
  public Optional<Duration> coldAfter() {
    return WireEntries.ttlOf(wire.getOptions().getColdAfterMs());
  }

  /** Whether the store was created with {@link StoreSpec.Builder#timeIds}. */
  public boolean hasTimeIds() {
    return wire.getOptions().getTimeIds();
  }

  /** Where the cluster delivers the store's entries; empty if it does not. */
  public Optional<DeliverySettings> delivery() {
    return wire.getOptions().hasDelivery()
        ? Optional.of(new DeliverySettings(wire.getOptions().getDelivery()))
        : Optional.empty();
  }

  /** What {@link Messenger#setRules} has set. */
  public MessengerRules rules() {
    return new MessengerRules(wire.getOptions().getRules());
  }

  /** Whether the store has delivery, or had it before it was switched off. */
  public boolean hasEverDelivered() {
    return wire.getOptions().getDeliveryId() != 0;
  }

  /** What tells this conversation store from others of its name; 0 if it has never delivered. */
  public long deliveryId() {
    return wire.getOptions().getDeliveryId();
  }

  @Override
  public String toString() {
    return "StoreDefinition[%s, changeRetention=%s, coldAfter=%s, hasTimeIds=%s, delivery=%s]"
        .formatted(info(), changeRetention(), coldAfter(), hasTimeIds(), delivery());
  }
}
