package io.tideline.server.simulation;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.proto.v1.Value;
import java.util.List;

/**
 * What a reader is shown of a message.
 *
 * @param likes reactions in a set
 * @param stars how many reactions are records
 * @param earlier the texts that edits have kept
 */
record Content(String text, List<String> likes, long stars, List<String> earlier) {
  static final String TEXT = "text";
  static final String LIKES = "reaction:like";
  static final String STAR = "star";

  static final Content RECALLED = new Content("(recalled)");
  static final Content WITHHELD = new Content("(withheld)");

  Content(String text) {
    this(text, List.of(), 0, List.of());
  }

  /** A recalled or withheld entry that still has content equals nothing in the model. */
  static Content of(Entry entry) {
    Message fields = entry.getMessage();
    String mark = entry.getRecalled() ? RECALLED.text : entry.getWithheld() ? WITHHELD.text : "";

    return new Content(
        mark + textOf(fields),
        List.copyOf(
            fields
                .getFieldsOrDefault(LIKES, Value.getDefaultInstance())
                .getStringListValue()
                .getValuesList()),
        entry.getReactionsList().stream().mapToLong(ReactionCount::getCount).sum(),
        entry.getEarlierList().stream().map(version -> textOf(version.getFields())).toList());
  }

  private static String textOf(Message fields) {
    return fields.getFieldsOrDefault(TEXT, Value.getDefaultInstance()).getStringValue();
  }

  @Override
  public String toString() {
    return text
        + (likes.isEmpty() ? "" : likes)
        + (stars == 0 ? "" : " *" + stars)
        + (earlier.isEmpty() ? "" : " was " + earlier);
  }
}
