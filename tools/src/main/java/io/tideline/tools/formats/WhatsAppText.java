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
  private static final Pattern SENDER = Pattern.compile("([^\\n]*?):(?:\\h|(?=\\n)|\\z)");
  private static final String QUOTES = "\"“”„«»「」";

  /** A quote that opens nothing: inches, or the abbreviations of Hebrew. */
  private static final Pattern LONE_QUOTE =
      Pattern.compile("^[^" + QUOTES + "]*\\d[\"”]|\\p{IsHebrew}\"\\p{IsHebrew}(?!\\p{L})");

  /** For a contact whose name has no visible character. */
  private static final String NO_NAME = "(no name)";

  /** Notices about the chat, and calls. */
  private static final Pattern NOTICE =
      Pattern.compile(
          "(?iU)end-to-end|Ende-zu-Ende|de extremo a extremo|de bout en bout|de ponta a ponta"
              + "|^You (?:(?:un)?blocked this|pinned a message|turned o(?:n|ff) disappearing)"
              + "|^(?:(?:missed |silenced )?(?:group )?(?:voice|video) call|(?:verpasster )?(?:Sprach|Video)anruf"
              + "|(?:video)?llamada(?: perdida)?|appel (?:vocal|vidéo)(?: manqué)?"
              + "|(?:videochiamata|chiamata vocale)(?: persa)?|(?:chamada|ligação) de (?:voz|vídeo)(?: perdida)?"
              + "|(?:gemiste )?(?:spraak|video-?)oproep)(?:$|[.,]\\h\\u200e)");

  /** What a notice says of the person under whose name it stands. */
  private static final Pattern DEED =
      Pattern.compile(
          "(?iU)\\b(?:added|removed|left|joined|created|changed|pinned|turned o(?:n|ff)|is a contact"
              + "|hinzugefügt|entfernt|verlassen|beigetreten|erstellt|geändert|ist ein Kontakt"
              + "|añadió|añadiste|eliminó|eliminaste|salió|unió|creó|cambió|es un contacto"
              + "|ajouté|retiré|partie?|quitté|rejoint|créé|changé|aggiunto|rimosso|abbandonato|creato|cambiato"
              + "|adicionou|removeu|saiu|entrou|criou|mudou|toegevoegd|verwijderd|verlaten|gemaakt|gewijzigd)\\b");

  private static final Set<String> DELETED =
      Set.of(
          "This message was deleted",
          "You deleted this message",
          "You deleted this message as admin",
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
          "Dit bericht is verwijderd",
          "U hebt dit bericht verwijderd",
          "U heeft dit bericht verwijderd",
          "Je hebt dit bericht verwijderd");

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

  /**
   * Null if the first line has no sender.
   *
   * @param speakers names that are known to be senders
   */
  static @Nullable WhatsAppText of(String rest, Set<String> speakers) {
    Matcher sender = SENDER.matcher(rest);
    if (!sender.lookingAt()) {
      int colon = rest.indexOf(':');
      String name = name(rest.substring(0, Math.max(0, colon)));
      return speakers.contains(name) ? said(name, rest.substring(colon + 1)) : null;
    }
    String name = name(sender.group(1));
    String text = rest.substring(sender.end());
    // The colon of 'Ana changed the subject to "Trip: June"' lies within quotes.
    boolean isQuoted =
        !speakers.contains(name)
            && hasOddQuotes(name)
            && !LONE_QUOTE.matcher(name).find()
            && hasOddQuotes(text);
    return isQuoted ? null : said(name.isEmpty() ? NO_NAME : name, text);
  }

  private static WhatsAppText said(String sender, String text) {
    // Not U+200F: keyboards for Arabic and Hebrew put it before what people write.
    boolean isMarked = text.startsWith("\u200e");
    return new WhatsAppText(sender, text.substring(isMarked ? 1 : 0).stripTrailing(), isMarked);
  }

  private static boolean hasOddQuotes(String text) {
    return text.chars().takeWhile(c -> c != '\n').filter(c -> QUOTES.indexOf(c) >= 0).count() % 2
        == 1;
  }

  /** As people type it. Phone numbers come between marks, and with blanks that do not break. */
  static String name(String written) {
    return BLANK.matcher(MARK.matcher(written).replaceAll("")).replaceAll(" ").strip();
  }

  boolean isDeleted() {
    return (isMarked && text.matches("This message was deleted by admin .*"))
        || DELETED.contains(text.endsWith(".") ? text.substring(0, text.length() - 1) : text);
  }

  /**
   * Whether it is an event that iOS puts under a name. The mark alone does not tell: locations,
   * polls and some typed texts have it too.
   */
  boolean isNotice(boolean isOfGroup) {
    if (!isMarked || text.contains(":") || text.contains("\n") || text.endsWith(">")) {
      return false;
    }
    return isOfGroup || NOTICE.matcher(text).find() || (DEED.matcher(text).find() && namesSender());
  }

  /** Whether an event is in a language that is known here. */
  static boolean hasKnownWords(String event) {
    return DEED.matcher(event).find() || NOTICE.matcher(event).find();
  }

  private boolean namesSender() {
    return Pattern.compile("(?<!\\p{L})" + Pattern.quote(sender) + "(?!\\p{L})")
        .matcher(name(text))
        .find();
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
