package io.tideline.server.simulation;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import java.util.List;

/** What a reader is shown of a message. */
record Content(String text, List<String> likes) {

  static final String TEXT = "text";
  static final String LIKES = "reaction:like";

  static final Content RECALLED = new Content("(recalled)", List.of());
  static final Content WITHHELD = new Content("(withheld)", List.of());

  /** A recalled or withheld entry that still has content equals nothing in the model. */
  static Content of(Entry entry) {
    Message fields = entry.getMessage();
    String mark = entry.getRecalled() ? RECALLED.text : entry.getWithheld() ? WITHHELD.text : "";
    return new Content(
        mark + fields.getFieldsOrDefault(TEXT, Value.getDefaultInstance()).getStringValue(),
        List.copyOf(
            fields
                .getFieldsOrDefault(LIKES, Value.getDefaultInstance())
                .getStringListValue()
                .getValuesList()));
  }

  @Override
  public String toString() {
    return likes.isEmpty() ? text : text + likes;
  }
}
