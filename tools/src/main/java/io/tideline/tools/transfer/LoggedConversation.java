package io.tideline.tools.transfer;

import io.tideline.client.Message;
import io.tideline.client.MetaUpdate;
import io.tideline.tools.chat.LogNote;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What the export of a messenger says of one conversation beside its messages. */
final class LoggedConversation {
  /** In a conversation's meta: when the newest log was exported whose members were applied. */
  private static final String EXPORTED_MILLIS = "imported_export_ms";

  /** And how many users that log had. A copy that was cut off has fewer. */
  private static final String USER_COUNT = "imported_export_users";

  private LogNote.@Nullable Conversation head;
  private final Map<String, LogNote.Member> members = new TreeMap<>();

  /** Of several exports in one input, the newest counts. Returns false for an older one. */
  boolean begin(LogNote.Conversation next) {
    if (head != null && head.exportedMillis() > next.exportedMillis()) {
      return false;
    }
    head = next;
    members.clear();
    return true;
  }

  void add(LogNote.Member member) {
    members.put(member.user(), member);
  }

  /**
   * Empty if a conversation with this meta has had this export or a newer one. So a repeated import
   * undoes nothing that the application has done since.
   */
  Optional<LogNote.Conversation> headIfNew(Message noted) {
    long millis = noted.getLong(EXPORTED_MILLIS).orElse(-1);
    boolean hasMore = members.size() > noted.getLong(USER_COUNT).orElse(0);
    return Optional.ofNullable(head)
        .filter(
            one -> one.exportedMillis() > millis || (one.exportedMillis() == millis && hasMore));
  }

  void noteAsImported(LogNote.Conversation applied, MetaUpdate.Builder note) {
    note.set(EXPORTED_MILLIS, applied.exportedMillis()).set(USER_COUNT, members.size());
  }

  List<LogNote.Member> members() {
    return List.copyOf(members.values());
  }

  /** Former and banned ones. */
  List<String> outsiders() {
    return members.values().stream()
        .filter(member -> member.standing() != LogNote.Standing.MEMBER)
        .map(LogNote.Member::user)
        .toList();
  }
}
