package io.tideline.client;

import java.util.List;

/**
 * A change of one field that depends on its present value. The server applies it atomically, so
 * concurrent updates do not conflict. The builders of {@link EntryUpdate} and {@link MetaUpdate}
 * have a method for each.
 */
public sealed interface FieldOperation {

  /** Adds the field, unless it is there. */
  record SetIfAbsent(Value value) implements FieldOperation {}

  /** Adds the field as {@linkplain Message.Builder#putJson JSON}, unless it is there. */
  record SetJsonIfAbsent(String text) implements FieldOperation {
    public SetJsonIfAbsent {
      Utf8.requireWellFormed(text);
    }
  }

  /**
   * Adds to a number. An absent field becomes the amount. Errors: OUT_OF_RANGE for an overflow;
   * FIELD_TYPE for a field that is no number. Adding a double makes an int64 a double.
   *
   * @param amount an int64 or a double; may be negative
   */
  record Increment(Value amount) implements FieldOperation {}

  /**
   * Appends the elements that a string list lacks. An absent field counts as an empty list. Errors:
   * FIELD_TYPE; TOO_MANY if the list would grow beyond 10,000.
   *
   * @param elements 1 to 1,000
   */
  record AddToSet(List<String> elements) implements FieldOperation {
    public AddToSet {
      elements = new Value.TextList(elements).values();
    }
  }

  /**
   * Removes elements from a string list, which may become empty. An absent field stays absent.
   *
   * @param elements 1 to 1,000
   */
  record RemoveFromSet(List<String> elements) implements FieldOperation {
    public RemoveFromSet {
      elements = new Value.TextList(elements).values();
    }
  }
}
