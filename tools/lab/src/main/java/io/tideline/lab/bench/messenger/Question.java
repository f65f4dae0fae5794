package io.tideline.lab.bench.messenger;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** A user looks for a message of the history by one of its words. */
record Question(int user, String word, Line wanted) {

  /** What both systems take for one word. */
  private static final Pattern WORD = Pattern.compile("(?<![^ ])[a-z]{4,20}(?![^ ])");

  private static final int DRAWS = 20_000;

  /** Words are as frequent among the questions as in the texts. Empty if no text has one. */
  static List<Question> draw(Population people) {
    RandomGenerator random = new SplittableRandom(2);
    List<Question> questions = new ArrayList<>();
    for (int i = 0; i < DRAWS; i++) {
      Line line = people.history().get(random.nextInt(people.history().size()));
      List<String> words = WORD.matcher(line.text()).results().map(MatchResult::group).toList();
      // PostgreSQL does not index what looks like an XML tag.
      if (!words.isEmpty() && !line.text().contains("<")) {
        String word = words.get(random.nextInt(words.size()));
        questions.add(new Question(people.member(line.conversation(), random), word, line));
      }
    }
    return questions;
  }

  /** Each hit has the word, and only a full page may lack the wanted message. */
  void check(List<Line> hits) {
    if (hits.size() != Backend.PAGE && !hits.contains(wanted)) {
      throw new WrongAnswerException("%s has found only %s", this, hits);
    }
    for (Line hit : hits) {
      if (!mayMatch(hit.text())) {
        throw new WrongAnswerException("%s has found %s", this, hit);
      }
    }
  }

  /** The systems fold letters beyond ASCII differently. */
  private boolean mayMatch(String text) {
    return text.contains(word)
        || text.toLowerCase(Locale.ROOT).contains(word)
        || text.chars().anyMatch(c -> c > Byte.MAX_VALUE);
  }
}
