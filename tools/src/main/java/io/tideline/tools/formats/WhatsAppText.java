package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.chat.ChatFormat;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What follows the time in a WhatsApp chat. WhatsApp tells of deletions, edits and attachments by
 * phrases in the phone's language. A phrase that is not known here stays in the text.
 *
 * @param isMarked whether the text began with a left-to-right mark, as iOS begins its own
 */
record WhatsAppText(String sender, String text, boolean isMarked) {
  private static final String MARKS = "[\\u200e\\u200f\\u202a-\\u202e\\u2066-\\u2069]";
  private static final Pattern MARK = Pattern.compile(MARKS);
  private static final Pattern BLANK = Pattern.compile("\\h");
  private static final Pattern SENDER = Pattern.compile("([^\\n]+?):(?:\\h|(?=\\n)|\\z)");
  private static final String QUOTES = "\"“”„«»「」";

  private static final Set<String> DELETED =
      Set.of(
          "This message was deleted",
          "You deleted this message",
          "Diese Nachricht wurde gelöscht",
          "Du hast diese Nachricht gelöscht",
          "Se eliminó este mensaje",
          "Este mensaje fue eliminado",
          "Eliminaste este mensaje",
          "Ce message a été supprimé",
          "Vous avez supprimé ce message",
          "Questo messaggio è stato eliminato",
          "Hai eliminato questo messaggio",
          "Mensagem apagada",
          "Essa mensagem foi apagada",
          "Você apagou esta mensagem",
          "Dit bericht is verwijderd");

  private static final Pattern EDITED =
      Pattern.compile(
          "\\h?\\u200e?<(?:This message was edited|Diese Nachricht wurde bearbeitet"
              + "|Se editó este mensaje|Ce message a été modifié|Mensagem editada"
              + "|Questo messaggio è stato modificato|Dit bericht is bewerkt)\\.?>\\z");

  private static final Pattern ATTACHED =
      Pattern.compile(
          "<(?:attached|Anhang|adjunto|pièce jointe|allegato|anexado|bijlage)\\h?: ([^>\\n]+)>"
              + "|\\A([^\\n]+) \\((?:file attached|Datei angehängt|archivo adjunto|fichier joint"
              + "|file allegato|arquivo anexado|bestand bijgevoegd)\\)");

  /** Null for an event, which has no sender. */
  static @Nullable WhatsAppText of(String rest) {
    Matcher sender = SENDER.matcher(rest);
    // The colon of 'Ana changed the subject to "Trip: June"' lies within quotes.
    if (!sender.lookingAt()
        || sender.group(1).chars().filter(c -> QUOTES.indexOf(c) >= 0).count() % 2 == 1) {
      return null;
    }
    String text = rest.substring(sender.end()).stripTrailing();
    // Not U+200F: keyboards for Arabic and Hebrew put it before what people write.
    boolean isMarked = text.startsWith("\u200e");
    return new WhatsAppText(name(sender.group(1)), isMarked ? text.substring(1) : text, isMarked);
  }

  /** As people type it. Phone numbers come between marks, and with blanks that do not break. */
  static String name(String written) {
    return BLANK.matcher(MARK.matcher(written).replaceAll("")).replaceAll(" ").strip();
  }

  boolean isDeleted() {
    return DELETED.contains(text.endsWith(".") ? text.substring(0, text.length() - 1) : text);
  }

  /**
   * Whether it may be an event that iOS puts under a name. Locations and polls are marked too, but
   * have a colon.
   */
  boolean isNotice() {
    return isMarked && !text.contains(":") && !text.contains("\n") && !text.endsWith(">");
  }

  void addTo(ObjectNode fields) {
    Matcher edited = EDITED.matcher(text);
    boolean isEdited = text.endsWith(">") && edited.find();
    fields.put(ChatFormat.SENDER, sender);
    fields.put(ChatFormat.TEXT, isEdited ? text.substring(0, edited.start()) : text);
    if (isEdited) {
      fields.put(Fields.EDITED, true);
    }
    Matcher attached = ATTACHED.matcher(text);
    if (attached.find()) {
      fields.putArray(Fields.ATTACHMENTS).add(attached.group(attached.group(1) != null ? 1 : 2));
    }
  }
}
