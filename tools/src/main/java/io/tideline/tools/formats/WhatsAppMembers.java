package io.tideline.tools.formats;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads who came and went from the events of one WhatsApp chat, which are sentences in the phone's
 * language.
 */
final class WhatsAppMembers {
  /**
   * In a phrase, BY stands for who acts, and WHO for those who come or go. The first match counts.
   */
  private static final List<Phrase> PHRASES =
      List.of(
          in(
              "WHO (?:created (?:this |the )?group|creó (?:el|este) grupo|a créé (?:le|ce) groupe|ha creato (?:il|questo) gruppo|criou (?:o|este) grupo).*"),
          in(
              "WHO (?:hat (?:die|diese) Gruppe.* erstellt|heeft (?:de |deze )?groep.* (?:aan)?gemaakt)"),
          in("WHO (?:joined(?: using .*| from .*| via .*)?|(?:was|were) added)"),
          out("WHO (?:left(?: the group)?|(?:was|were) removed)"),
          in("BY added WHO"),
          out("BY removed WHO"),
          in("WHO (?:b?ist .*beigetreten|wurde(?:st|n)? hinzugefügt)"),
          out("WHO (?:has?t die Gruppe verlassen|wurde(?:st|n)? entfernt)"),
          in("BY has?t WHO hinzugefügt"),
          out("BY has?t WHO entfernt"),
          in("WHO se unió.*"),
          out("WHO salió(?: del grupo)?"),
          in("(?:Se añadió|Añadiste|BY añadió) a WHO"),
          out("(?:Se eliminó|Eliminaste|BY eliminó) a WHO"),
          in("BY (?<who>te) añadió"),
          out("BY (?<who>te) eliminó"),
          out("(?<who>Saliste)(?: del grupo)?"),
          in("WHO a(?:vez)? (?:rejoint .*|été ajouté\\S*)"),
          out("WHO (?:(?:est|êtes) parti\\S*|a(?:vez)? quitté le groupe|a(?:vez)? été retiré\\S*)"),
          in("BY (?<who>vous) a ajouté\\S*"),
          out("BY (?<who>vous) a retiré\\S*"),
          in("BY a(?:vez)? ajouté WHO"),
          out("BY a(?:vez)? retiré WHO"),
          in("WHO (?:si è unit|è entrat|è stat\\S+ aggiunt).*"),
          out("WHO (?:(?:ha )?abbandonato(?: il gruppo)?|è uscit\\S+|è stat\\S+ rimoss\\S+)"),
          in("BY (?<who>ti) ha aggiunt\\S+"),
          out("BY (?<who>ti) ha rimoss\\S+"),
          in("(?:Hai|BY ha) aggiunto WHO"),
          out("(?:Hai|BY ha) rimosso WHO"),
          in("WHO (?:entrou(?: usando .*)?|foi adicionad\\S+)"),
          out("WHO (?:saiu(?: do grupo)?|foi removid\\S+)"),
          in("BY adicionou WHO"),
          out("BY removeu WHO"),
          in("WHO (?:neemt deel via .*|(?:is|bent) toegevoegd)"),
          out("WHO (?:(?:heeft|hebt) de groep verlaten|(?:is|bent) verwijderd)"),
          in("BY (?:heeft|hebt) WHO toegevoegd"),
          out("BY (?:heeft|hebt) WHO verwijderd"));

  /** The owner of the phone, whose name no event tells. */
  private static final Pattern OWNER =
      Pattern.compile("(?iu)you|du|dich|te|saliste|vous|ti|hai|você|u|je|jij|jou");

  /** What stands in the place of a name if the sentence is about something else. */
  private static final Pattern NO_PERSON =
      Pattern.compile(
          "[\"“”„«»]|\\b(?:group|Gruppe|grupp?o|groep|community|admin|message)|^\\d+ \\p{L}+$");

  /** Not within brackets, as in the contact "Bo (work, Oslo)". */
  private static final Pattern BETWEEN_NAMES =
      Pattern.compile("(?:,? (?:and|und|y|et|e|en) (?:a )?|, )(?![^()]*\\))");

  /** The old number may pass to a stranger. */
  private static final Pattern NEW_NUMBER =
      Pattern.compile(
          "(\\+[^\\p{L}]+) (?:changed to|hat zu|cambió a|mudou para) (\\+[^\\p{L}]+\\d)(?: gewechselt)?\\.?");

  /** Hundreds of names. It bounds the backtracking of the phrases. */
  private static final int LENGTH_MAX = 8_192;

  /** Four pieces, and what stands between them. */
  private static final int NAME_PARTS_MAX = 7;

  private final String conversation;
  private final Set<String> speakers;
  private final ExportSink sink;
  private @Nullable String placeOfOwnersExit;

  private record Phrase(Pattern pattern, boolean isMember) {
    Phrase(String words, boolean isMember) {
      this(
          Pattern.compile(
              words.replace("BY", "(?<by>.{1,100}?)").replace("WHO", "(?<who>.+?)") + "[.,]?"),
          isMember);
    }
  }

  WhatsAppMembers(String conversation, Set<String> speakers, ExportSink sink) {
    this.conversation = conversation;
    this.speakers = speakers;
    this.sink = sink;
  }

  private static Phrase in(String words) {
    return new Phrase(words, true);
  }

  private static Phrase out(String words) {
    return new Phrase(words, false);
  }

  void read(String event, long timeMillis, String place) {
    String sentence = WhatsAppText.name(event);
    if (sentence.length() > LENGTH_MAX) {
      sink.unclearEvent("events of more than " + LENGTH_MAX + " characters", place);
      return;
    }
    Matcher numbers = NEW_NUMBER.matcher(sentence);
    if (numbers.matches()) {
      report(numbers.group(1), timeMillis, false, place);
      report(numbers.group(2), timeMillis, true, place);
      return;
    }
    for (Phrase phrase : PHRASES) {
      Matcher found = phrase.pattern.matcher(sentence);
      if (!found.matches()) {
        continue;
      }
      String actor = found.namedGroups().containsKey("by") ? found.group("by") : null;
      if (actor != null) {
        if (!isPerson(actor)) {
          continue;
        }
        report(actor, timeMillis, true, place);
      }
      String who = found.group("who");
      // "Berg, Bo left" is about one person.
      boolean isOne =
          found.start("who") == 0 && !BETWEEN_NAMES.matcher(who.replace(",", "")).find();
      for (String user : isOne ? List.of(who) : names(who)) {
        report(user, timeMillis, phrase.isMember, place);
      }
      return;
    }
    if (!WhatsAppText.hasKnownWords(sentence) && speakers.stream().anyMatch(sentence::contains)) {
      sink.unclearEvent("events that name a sender in unknown words", place);
    }
  }

  void finish() {
    if (placeOfOwnersExit != null) {
      sink.unclearEvent(
          "exits of the phone's owner, whose name the chat does not tell", placeOfOwnersExit);
    }
  }

  /** A sender such as "Mum and Dad" stays whole. */
  private List<String> names(String list) {
    List<String> parts = List.of(BETWEEN_NAMES.splitWithDelimiters(list, -1));
    List<String> names = new ArrayList<>();
    for (int start = 0; start < parts.size(); ) {
      int end = Math.min(parts.size(), start + NAME_PARTS_MAX);
      while (end > start + 1 && speaker(String.join("", parts.subList(start, end))).isEmpty()) {
        end -= 2;
      }
      names.add(String.join("", parts.subList(start, end)));
      start = end + 1;
    }
    return names;
  }

  /**
   * A name's own full stop may have been taken for the sentence's. A tilde marks who is no contact.
   */
  private Optional<String> speaker(String name) {
    return Stream.of(name, name + ".", "~ " + name, name.replaceFirst("^~ ?", ""))
        .flatMap(
            one ->
                Stream.of(
                    one,
                    Normalizer.normalize(one, Normalizer.Form.NFC),
                    Normalizer.normalize(one, Normalizer.Form.NFD)))
        .filter(speakers::contains)
        .findFirst();
  }

  private boolean isPerson(String name) {
    return speaker(name).isPresent() || (!name.isEmpty() && !NO_PERSON.matcher(name).find());
  }

  private void report(String name, long timeMillis, boolean isMember, String place) {
    Optional<String> speaker = speaker(name);
    if (speaker.isEmpty() && OWNER.matcher(name).matches()) {
      placeOfOwnersExit = isMember ? null : place;
    } else if (isPerson(name)) {
      if (!isMember && speaker.isEmpty() && name.startsWith("~")) {
        sink.unclearEvent("exits of users who may have written under their numbers", place);
      }
      sink.memberEvent(new MemberEvent(conversation, speaker.orElse(name), timeMillis, isMember));
    }
  }
}
