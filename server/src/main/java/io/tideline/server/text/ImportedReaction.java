package io.tideline.server.text;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A string of the list in which {@code tideline import} keeps an export's reactions, such as "+1 3
 * ana bo". The import writes it, and the erasure of a user rewrites it.
 *
 * @param count of all who reacted; the export may name fewer
 * @param names between blanks, which a name may contain too
 */
public record ImportedReaction(String emoji, long count, String names) {
  /** The name of the list. */
  public static final String FIELD = "reactions";

  private static final Pattern FORM = Pattern.compile("(?s)(.+?) (\\d{1,18})(?: (.+))?");

  /** Bounds the search for names with blanks. */
  private static final int NAME_WORDS_MAX = 16;

  /** Empty if the text has another form. */
  public static Optional<ImportedReaction> parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    String names = parts.group(3);
    return Optional.of(
        new ImportedReaction(
            parts.group(1), Long.parseLong(parts.group(2)), names == null ? "" : names));
  }

  /** The names one by one. Each word is one, unless several make up a known user. */
  public List<String> users(Predicate<String> isKnown) {
    if (names.isEmpty()) {
      return List.of();
    }
    if (count == 1) {
      return List.of(names);
    }
    List<String> words = List.of(names.split(" ", -1));
    List<String> users = new ArrayList<>();
    for (int start = 0; start < words.size(); ) {
      int end = Math.min(words.size(), start + NAME_WORDS_MAX);
      while (end > start + 1 && !isKnown.test(String.join(" ", words.subList(start, end)))) {
        end--;
      }
      users.add(String.join(" ", words.subList(start, end)));
      start = end;
    }
    return users;
  }

  /**
   * As if the user had not reacted.
   *
   * @param known users whose names stay whole, even if this user's is a part of them
   */
  public ImportedReaction without(String user, Set<String> known) {
    List<String> all = users(name -> name.equals(user) || known.contains(name));
    List<String> others = all.stream().filter(name -> !name.equals(user)).toList();
    return new ImportedReaction(
        emoji, Math.max(0, count - (all.size() - others.size())), String.join(" ", others));
  }

  /** As it is stored. */
  public String text() {
    return emoji + " " + count + (names.isEmpty() ? "" : " " + names);
  }
}
