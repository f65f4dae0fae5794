package io.tideline.it.guides;

import java.util.LinkedHashMap;
import java.util.Map;

/** What has become of each command or block of the pages. */
final class Tally {

  enum Fate {
    RUN,
    SMALLER,
    NOT_RUN,
    FAILED
  }

  /**
   * @param note the sizes that it was run with, or why it was not
   */
  record Outcome(Fate fate, String note) {
    static final Outcome RUN = new Outcome(Fate.RUN, "");
    static final Outcome FAILED = new Outcome(Fate.FAILED, "see above");
    static final Outcome TAKES_LONG = new Outcome(Fate.NOT_RUN, Choice.OTHERS);

    /** Of one that was run as {@link Sizes} says. */
    static Outcome sized(Command command) {
      String sizes = Sizes.of(command).sizes();
      return sizes.isEmpty() ? RUN : new Outcome(Fate.SMALLER, sizes);
    }
  }

  private record Place(String page, int number, String text) {}

  private final Map<Place, Outcome> outcomes = new LinkedHashMap<>();

  /**
   * @param number its place on the page; the last outcome for it counts
   */
  void add(String page, int number, String text, Outcome outcome) {
    outcomes.put(new Place(page, number, text.strip().lines().findFirst().orElse("")), outcome);
  }

  /**
   * @param what is counted, in the plural
   */
  void print(String what) {
    outcomes.forEach(
        (place, outcome) -> {
          if (outcome.fate != Fate.RUN) {
            System.out.printf(
                "%s %s: %s (%s)%n", outcome.fate, place.page, place.text, outcome.note);
          }
        });
    System.out.printf(
        "%d %s: %d run, %d run smaller, %d not run, %d failed%n",
        outcomes.size(),
        what,
        count(Fate.RUN),
        count(Fate.SMALLER),
        count(Fate.NOT_RUN),
        count(Fate.FAILED));
  }

  private long count(Fate fate) {
    return outcomes.values().stream().filter(outcome -> outcome.fate == fate).count();
  }
}
