package io.tideline.tools.im;

import io.tideline.client.Entry;
import io.tideline.client.ErrorCode;
import io.tideline.client.HistorySpec;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The reaction records of single messages, as one user sees them. They come from the history, which
 * alone tells the user's own, and withholds what came after the user had left.
 */
record UserView(Messenger messenger, String user) {

  /** The spellings in which the user has a record of a {@link Reactions#canonical} kind. */
  List<String> ownSpellings(String conversation, long id, String kind) {
    return read(conversation, id).stream()
        .flatMap(entry -> entry.reactions().entrySet().stream())
        .filter(one -> one.getValue().isMine() && Reactions.canonical(one.getKey()).equals(kind))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Empty if the user does not see it. */
  Optional<Entry> read(String conversation, long id) {
    try {
      return messenger
          .history(user, conversation, HistorySpec.before(id + 1).withLimit(1))
          .entries()
          .stream()
          .filter(entry -> entry.sequenceId() == id)
          .findFirst();
    } catch (TidelineException refused) {
      if (refused.code() == ErrorCode.NOT_A_MEMBER) {
        return Optional.empty();
      }
      throw refused;
    }
  }
}
