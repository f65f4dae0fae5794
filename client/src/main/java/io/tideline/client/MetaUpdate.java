package io.tideline.client;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A change of single meta fields, possibly under a condition. Immutable; build with {@link
 * #builder}.
 */
public final class MetaUpdate {

  private final FieldChange fields;
  private final @Nullable Long expectedRevision;
  private final boolean createIfAbsent;

  private MetaUpdate(Builder builder) {
    this.fields = builder.fields();
    this.expectedRevision = builder.expectedRevision;
    this.createIfAbsent = builder.createIfAbsent;
    if (needsOperations()) {
      fields.requireDistinctFields();
    }
  }

  public static Builder builder() {
    return new Builder();
  }

  public Map<String, Value> setFields() {
    return fields.set().fields();
  }

  public List<String> removeFields() {
    return fields.removeFields();
  }

  /** By field name. */
  public Map<String, FieldOperation> operations() {
    return fields.operations();
  }

  public Optional<Filter> condition() {
    return Optional.ofNullable(fields.condition());
  }

  public OptionalLong expectedRevision() {
    return expectedRevision == null ? OptionalLong.empty() : OptionalLong.of(expectedRevision);
  }

  /** Whether absent meta is created; default false. */
  public boolean createIfAbsent() {
    return createIfAbsent;
  }

  FieldChange fields() {
    return fields;
  }

  /** Whether it is sent as operations. */
  boolean needsOperations() {
    return !fields.operations().isEmpty() || createIfAbsent || fields.requestId() != null;
  }

  @Override
  public String toString() {
    return "MetaUpdate["
        + fields
        + (expectedRevision == null ? "" : ", expectedRevision=" + expectedRevision)
        + (createIfAbsent ? ", createIfAbsent" : "")
        + "]";
  }

  /** Collects a change. Not thread-safe. */
  public static final class Builder extends FieldChange.Builder<Builder> {
    private @Nullable Long expectedRevision;
    private boolean createIfAbsent;

    private Builder() {}

    @Override
    Builder self() {
      return this;
    }

    /** Update only at this revision; else CONDITION_FAILED. */
    public Builder expectedRevision(long revision) {
      this.expectedRevision = revision;
      return this;
    }

    /**
     * Starts from empty meta if there is none, instead of failing with META_NOT_FOUND. Not with a
     * condition or an expected revision.
     */
    public Builder createIfAbsent() {
      this.createIfAbsent = true;
      return this;
    }

    /**
     * @throws IllegalArgumentException if nothing is changed, or an operation shares its field
     */
    public MetaUpdate build() {
      return new MetaUpdate(this);
    }
  }
}
