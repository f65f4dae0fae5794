package io.tideline.client;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Fields to set, to remove and to operate on, possibly under a condition: what updates of entries
 * and of meta have in common. Immutable.
 *
 * @param condition null for none
 * @param requestId null if each call makes one up
 */
record FieldChange(
    Message set,
    List<String> removeFields,
    Map<String, FieldOperation> operations,
    @Nullable Filter condition,
    @Nullable String requestId) {

  String requestIdOr(MessageKeys generated) {
    return requestId == null ? generated.next() : requestId;
  }

  /**
   * An update that is sent as operations has one for each field.
   *
   * @throws IllegalArgumentException if a field has two
   */
  void requireDistinctFields() {
    Set<String> names = new HashSet<>(set.fields().keySet());
    Stream.concat(removeFields.stream().distinct(), operations.keySet().stream())
        .forEach(name -> requireFirst(names.add(name), name));
  }

  private static void requireFirst(boolean isFirst, String name) {
    if (!isFirst) {
      throw new IllegalArgumentException(
          "field '" + name + "' is changed twice; an update has one operation for each field");
    }
  }

  @Override
  public String toString() {
    return "set="
        + set
        + ", remove="
        + removeFields
        + (operations.isEmpty() ? "" : ", operations=" + operations)
        + (condition == null ? "" : ", condition=" + condition);
  }

  /**
   * Collects a change. Not thread-safe.
   *
   * @param <B> the builder that extends this one
   */
  abstract static sealed class Builder<B extends Builder<B>>
      permits EntryUpdate.Builder, MetaUpdate.Builder {
    private final Message.Builder set = Message.builder();
    private final List<String> removeFields = new ArrayList<>();
    private final Map<String, FieldOperation> operations = new LinkedHashMap<>();
    private @Nullable Filter condition;
    private @Nullable String requestId;

    abstract B self();

    /** Adds or replaces a field. */
    public B set(String name, Value value) {
      set.put(name, value);
      return self();
    }

    public B set(String name, String value) {
      return set(name, Value.of(value));
    }

    public B set(String name, long value) {
      return set(name, Value.of(value));
    }

    public B set(String name, boolean value) {
      return set(name, Value.of(value));
    }

    public B set(String name, double value) {
      return set(name, Value.of(value));
    }

    /** Adds or replaces a field with {@linkplain Message.Builder#putJson JSON}. */
    public B setJson(String name, String text) {
      set.putJson(name, text);
      return self();
    }

    /** Adds or replaces all fields of a message; JSON stays JSON. */
    public B setAll(Message fields) {
      set.putAll(fields);
      return self();
    }

    /** Removes a field if it is there. */
    public B remove(String name) {
      removeFields.add(name);
      return self();
    }

    /**
     * Changes a field by its present value.
     *
     * @throws IllegalArgumentException if the field has an operation already
     */
    public B apply(String name, FieldOperation operation) {
      Utf8.requireWellFormed(name);
      requireFirst(operations.putIfAbsent(name, operation) == null, name);
      return self();
    }

    /** See {@link FieldOperation.SetIfAbsent}. */
    public B setIfAbsent(String name, Value value) {
      return apply(name, new FieldOperation.SetIfAbsent(value));
    }

    public B setIfAbsent(String name, String value) {
      return setIfAbsent(name, Value.of(value));
    }

    public B setIfAbsent(String name, long value) {
      return setIfAbsent(name, Value.of(value));
    }

    public B setIfAbsent(String name, boolean value) {
      return setIfAbsent(name, Value.of(value));
    }

    public B setIfAbsent(String name, double value) {
      return setIfAbsent(name, Value.of(value));
    }

    /** See {@link FieldOperation.SetJsonIfAbsent}. */
    public B setJsonIfAbsent(String name, String text) {
      return apply(name, new FieldOperation.SetJsonIfAbsent(text));
    }

    /** See {@link FieldOperation.Increment}. */
    public B increment(String name, long amount) {
      return apply(name, new FieldOperation.Increment(Value.of(amount)));
    }

    public B increment(String name, double amount) {
      return apply(name, new FieldOperation.Increment(Value.of(amount)));
    }

    /** See {@link FieldOperation.AddToSet}. */
    public B addToSet(String name, Collection<String> elements) {
      return apply(name, new FieldOperation.AddToSet(List.copyOf(elements)));
    }

    public B addToSet(String name, String... elements) {
      return addToSet(name, List.of(elements));
    }

    /** See {@link FieldOperation.RemoveFromSet}. */
    public B removeFromSet(String name, Collection<String> elements) {
      return apply(name, new FieldOperation.RemoveFromSet(List.copyOf(elements)));
    }

    public B removeFromSet(String name, String... elements) {
      return removeFromSet(name, List.of(elements));
    }

    /**
     * Names the update, so that it is applied once even if your program sends it again within the
     * store's dedup window. Without a key, each call makes one up for its own retries.
     *
     * @param key 1 to 128 bytes, unique among the updates of the entry or meta
     */
    public B key(String key) {
      if (key.isEmpty()) {
        throw new IllegalArgumentException("the key is empty; give 1 to 128 bytes");
      }

      this.requestId = Utf8.requireWellFormed(key);
      return self();
    }

    /** Update only if the present fields match; else CONDITION_FAILED. */
    public B onlyIf(Filter condition) {
      this.condition = condition;
      return self();
    }

    /**
     * @throws IllegalArgumentException if nothing is changed
     */
    FieldChange fields() {
      Message setFields = set.build();
      if (setFields.isEmpty() && removeFields.isEmpty() && operations.isEmpty()) {
        throw new IllegalArgumentException("the update changes nothing; set or remove a field");
      }
      return new FieldChange(
          setFields,
          List.copyOf(removeFields),
          Collections.unmodifiableMap(new LinkedHashMap<>(operations)),
          condition,
          requestId);
    }
  }
}
