package io.tideline.tools.chat;

import io.tideline.tools.chat.TimeFormat.DateOrder;
import io.tideline.tools.chat.WrittenTime.Numbers;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells the order of day, month and year from dates of one spelling: those of a whole file, or a
 * single one. Every format asks here. Not thread-safe.
 */
public final class DateSurvey {
  private final int shortYearMin;
  private final boolean mayBeTyped;
  private final Set<String> yearLastSeparators;
  private Optional<DateOrder> proven = Optional.empty();
  private @Nullable Numbers lastAmbiguous;

  /** The date that gave the proof, unless it is the first, which nobody has typed. */
  private @Nullable Numbers witness;

  private @Nullable Numbers last;
  private boolean fitYearFirst = true;
  private long changesOfFirst;
  private long changesOfThird;

  private DateSurvey(int shortYearMin, boolean mayBeTyped, Set<String> yearLastSeparators) {
    this.shortYearMin = shortYearMin;
    this.mayBeTyped = mayBeTyped;
    this.yearLastSeparators = yearLastSeparators;
  }

  /** For the values of a column or a field, in any order. */
  public static DateSurvey ofValues() {
    return new DateSurvey(0, false, Set.of(".", "/"));
  }

  /** For a chat's lines, oldest first. A date out of its place may be typed, and proves nothing. */
  public static DateSurvey ofLinesSince(int firstYear) {
    return new DateSurvey(firstYear % 100, true, Set.of("."));
  }

  /** Ignores a time that needs no order. */
  public void add(WrittenTime time) {
    if (!time.needsOrder()) {
      return;
    }
    Numbers date = time.numbers();
    if (mayBeTyped) {
      weigh(date, time.provenOrder());
    } else {
      proven = proven.or(time::provenOrder);
    }
    fitYearFirst &= date.first() >= shortYearMin && time.fitsYearFirst();
    if (last != null) {
      changesOfFirst += date.first() == last.first() ? 0 : 1;
      changesOfThird += date.third() == last.third() ? 0 : 1;
    }
    last = date;
  }

  private void weigh(Numbers date, Optional<DateOrder> order) {
    if (order.isEmpty()) {
      lastAmbiguous = date;
      proven = proven.filter(held -> witness == null || !date.isWellBefore(witness, held));
    } else if (proven.isEmpty()
        && (lastAmbiguous == null || !date.isWellBefore(lastAmbiguous, order.get()))) {
      proven = order;
      witness = lastAmbiguous == null ? null : date;
    }
  }

  /** Whether further dates cannot change the answer. */
  public boolean isSettled() {
    return !mayBeTyped && proven.isPresent() && !fitYearFirst;
  }

  /**
   * Empty if day and month can change places.
   *
   * @param field and {@code value} name one of the dates in the question
   * @throws OpenQuestionException if the year may come first
   */
  public Optional<DateOrder> order(String field, String value) throws OpenQuestionException {
    if (mayBeginWithYear()) {
      throw new OpenQuestionException(
          "'%s' is \"%s\", which may begin with the year or the day: say --date-order ymd or --date-order dmy"
              .formatted(field, value));
    }
    return proven;
  }

  /** Days change more often than years. In a tie, the separator may have a usual meaning. */
  private boolean mayBeginWithYear() {
    return last != null
        && fitYearFirst
        && proven.isPresent()
        && (changesOfFirst < changesOfThird
            || (changesOfFirst == changesOfThird
                && !yearLastSeparators.contains(last.separator())));
  }
}
