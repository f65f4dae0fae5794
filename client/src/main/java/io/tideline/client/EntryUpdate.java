package io.tideline.client;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A change of single fields of an appended message, possibly under a condition. Immutable; build
 * with {@link #builder}.
 */
public final class EntryUpdate {

  private final FieldChange fields;
  private final @Nullable Integer expectedRevision;
  private final boolean announce;

  private EntryUpdate(Builder builder) {
    this.fields = builder.fields();
    this.expectedRevision = builder.expectedRevision;
    this.announce = builder.announce;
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

  public OptionalInt expectedRevision() {
    return expectedRevision == null ? OptionalInt.empty() : OptionalInt.of(expectedRevision);
  }

  /** Whether it is {@link Builder#announced}. */
  public boolean announce() {
    return announce;
  }

  FieldChange fields() {
    return fields;
  }

  /** Whether it is sent as operations. */
  boolean needsOperations() {
    return !fields.operations().isEmpty();
  }

  @Override
  public String toString() {
    return "EntryUpdate["
        + fields
        + (expectedRevision == null ? "" : ", expectedRevision=" + expectedRevision)
        + (announce ? ", announce" : "")
        + "]";
  }

  /** Collects a change. Not thread-safe. */
  public static final class Builder extends FieldChange.Builder<Builder> {
    private @Nullable Integer expectedRevision;
    private boolean announce;

    private Builder() {}

    @Override
    Builder self() {
      return this;
    }

    /** Update only at this revision, 0 being as appended; else CONDITION_FAILED. */
    public Builder expectedRevision(int revision) {
      this.expectedRevision = revision;
      return this;
    }

    /**
     * Insists on the CHANGE entry that tells readers of the update. A MANUAL store then refuses it.
     * Other stores append that entry anyway, from cluster version 0.8.
     */
    public Builder announced() {
      this.announce = true;
      return this;
    }

    /**
     * @throws IllegalArgumentException if nothing is changed, or an operation shares its field
     */
    public EntryUpdate build() {
      return new EntryUpdate(this);
    }
  }
}
