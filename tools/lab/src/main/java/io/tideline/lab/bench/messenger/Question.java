package io.tideline.lab.bench.messenger;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A user looks for a word.
 *
 * @param wanted messages that have the word for certain; there may be others
 */
record Question(int user, String word, List<Line> wanted) {

  /** What both systems take for one word. */
  private static final Pattern WORD = Pattern.compile("(?<![^ ])[a-z]{4,20}(?![^ ])");

  private static final int DRAWS = 20_000;

  /** Words are as frequent among the questions as in the texts. Empty if no text has one. */
  static List<Question> draw(Population people) {
    RandomGenerator random = new SplittableRandom(2);
    List<Question> questions = new ArrayList<>();
    Map<Integer, List<Line>> histories =
        people.history().stream().collect(Collectors.groupingBy(Line::conversation));
    for (int i = 0; i < Math.min(DRAWS, people.history().size()); i++) {
      Line line = people.history().get(random.nextInt(people.history().size()));
      List<String> words = words(line);
      if (!words.isEmpty()) {
        String word = words.get(random.nextInt(words.size()));
        int user = people.member(line.conversation(), random);
        List<Line> wanted = new ArrayList<>();
        for (int conversation : people.conversationsOf(user)) {
          for (Line other : Objects.requireNonNull(histories.get(conversation))) {
            if (other.text().contains(word) && hasWord(other, word)) {
              wanted.add(other);
            }
          }
        }
        questions.add(new Question(user, word, wanted));
      }
    }
    return questions;
  }

  /** Its sender looks for a message by its longest word, if it has any. */
  static Optional<Question> about(Line line) {
    return words(line).stream()
        .max(Comparator.comparingInt(String::length))
        .map(word -> new Question(line.sender(), word, List.of(line)));
  }

  private static List<String> words(Line line) {
    return WORD.matcher(line.text())
        .results()
        .map(MatchResult::group)
        .filter(word -> hasWord(line, word))
        .toList();
  }

  /** PostgreSQL does not index what looks like an XML tag. */
  private static boolean hasWord(Line line, String word) {
    return !line.text().contains("<") && (" " + line.text() + " ").contains(" " + word + " ");
  }

  /** Only a system's clock orders different conversations, so each is checked by itself. */
  void check(List<Line> hits) {
    for (int i = 0; i < hits.size(); i++) {
      Line hit = hits.get(i);
      if (!mayMatch(hit.text()) || firstNotNewer(hits, hit) != i) {
        throw new WrongAnswerException(
            "%s is a false, repeated or misplaced hit of user %d for '%s'", hit, user, word);
      }
    }
    for (Line line : wanted) {
      int place = firstNotNewer(hits, line);
      if (place < 0 ? hits.size() != Backend.PAGE : hits.get(place).id() != line.id()) {
        throw new WrongAnswerException("user %d has not found %s by '%s'", user, line, word);
      }
    }
  }

  /** The index of the first hit that is this message or an older one of its conversation, or -1. */
  private static int firstNotNewer(List<Line> hits, Line line) {
    for (int i = 0; i < hits.size(); i++) {
      Line hit = hits.get(i);
      if (hit.conversation() == line.conversation() && hit.id() <= line.id()) {
        return i;
      }
    }
    return -1;
  }

  /** The systems fold letters beyond ASCII differently. */
  private boolean mayMatch(String text) {
    return text.contains(word)
        || text.toLowerCase(Locale.ROOT).contains(word)
        || text.chars().anyMatch(c -> c > Byte.MAX_VALUE);
  }
}
