package io.tideline.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The meta of up to 1,000 timelines of one store, for {@link MetaClient#putAll}. Immutable. */
public final class MetaBatch {

  /** One timeline's meta. */
  record Item(Identifier timeline, Message fields, boolean mustNotExist) {}

  private final String store;
  private final List<Item> items;
  private final @Nullable String requestId;

  private MetaBatch(Builder builder) {
    this.store = builder.store;
    this.items = List.copyOf(builder.items);
    this.requestId = builder.requestId;
  }

  public static Builder builder(String store) {
    return new Builder(store);
  }

  public String store() {
    return store;
  }

  /** Empty if each call makes one up. */
  public Optional<String> key() {
    return Optional.ofNullable(requestId);
  }

  List<Item> items() {
    return items;
  }

  @Override
  public String toString() {
    return "MetaBatch[" + store + ", " + items.size() + " items]";
  }

  /** Collects items, each for another timeline. Not thread-safe. */
  public static final class Builder {
    private final String store;
    private final List<Item> items = new ArrayList<>();
    private @Nullable String requestId;

    private Builder(String store) {
      this.store = store;
    }

    /** Inserts a timeline's meta or replaces all of it. */
    public Builder put(Identifier timeline, Message fields) {
      items.add(new Item(timeline, fields, false));
      return this;
    }

    /** Inserts a timeline's meta; this item fails with META_ALREADY_EXISTS if it has some. */
    public Builder insert(Identifier timeline, Message fields) {
      items.add(new Item(timeline, fields, true));
      return this;
    }

    /**
     * Names the request with up to 128 bytes, so that the application can repeat it too. Within the
     * store's dedup window, an item that it has written is not written again.
     */
    public Builder key(String key) {
      this.requestId = key;
      return this;
    }

    /**
     * @throws IllegalArgumentException if there is no item, or more than 1,000
     */
    public MetaBatch build() {
      Limits.inRange("number of items", items.size(), 1, Limits.ITEMS_MAX);
      return new MetaBatch(this);
    }
  }
}
