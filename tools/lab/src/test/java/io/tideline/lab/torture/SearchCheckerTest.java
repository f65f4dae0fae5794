package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lab.torture.History.Append;
import io.tideline.lab.torture.History.Content;
import io.tideline.lab.torture.History.Gone;
import io.tideline.lab.torture.History.Hit;
import io.tideline.lab.torture.History.Outcome;
import io.tideline.lab.torture.History.Search;
import io.tideline.lab.torture.History.Value;
import io.tideline.lab.torture.History.Wanted;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each promise of search broken once, in histories made by hand. */
@Tag("slow")
class SearchCheckerTest {

  private static final Hit FIRST = new Hit(0, 1, new Value(0, 1));
  private static final Hit SECOND = new Hit(1, 1, new Value(0, 2));
  private static final Hit UNSURE = new Hit(0, 2, new Value(0, 3));
  private static final Hit REFUSED = new Hit(0, 3, new Value(0, 4));
  private static final Wanted ALL = new Wanted(Wanted.ANYWHERE, 0, 1, 10);

  private static final List<Content> ROWS =
      List.of(
          new Content(1, List.of(FIRST.value(), UNSURE.value())),
          new Content(1, List.of(SECOND.value())));

  private final History history = new History(2, Long.MAX_VALUE);

  @BeforeEach
  void write() {
    history.append(new Append(0, FIRST.value(), Outcome.ACKNOWLEDGED, 1), 1);
    history.append(new Append(1, SECOND.value(), Outcome.ACKNOWLEDGED, 1), 1);
    history.append(new Append(0, UNSURE.value(), Outcome.UNKNOWN, 0), 1);
    history.append(new Append(0, REFUSED.value(), Outcome.REFUSED, 0), 1);
  }

  @Test
  void soundSearchesAreGoodAndCounted() {
    found(ALL, 4, FIRST, SECOND, UNSURE);
    found(ALL, 4, FIRST, SECOND);
    found(new Wanted(1, 0, 1, 10), 4, SECOND);
    found(new Wanted(Wanted.ANYWHERE, 0, 1, 2), 4, FIRST);
    assertThat(checkIndex(UNSURE, SECOND, FIRST))
        .isEqualTo(new SearchVerdict(4, 6, 0, 0, 0, List.of()))
        .matches(SearchVerdict::isGood);
  }

  @Test
  void whatWasAcknowledgedBeforeMustBeFound() {
    found(ALL, 2, FIRST);
    assertBad(check(), 1, 0, 0);
  }

  @Test
  void whatWasAcknowledgedMeanwhileMayBeFoundOrNot() {
    found(ALL, 1, FIRST);
    found(ALL, 1, FIRST, SECOND);
    assertThat(check().isGood()).isTrue();
  }

  @Test
  void aHitThatComesTwiceIsWrong() {
    found(ALL, 1, FIRST, FIRST);
    assertBad(check(), 0, 1, 0);
  }

  @Test
  void whatWasRefusedOrNeverWrittenIsWrong() {
    found(ALL, 0, REFUSED, new Hit(0, 4, new Value(0, 5)));
    assertBad(check(), 0, 2, 0);
  }

  @Test
  void whatWasNotAskedForIsWrong() {
    found(new Wanted(0, 0, 1, 10), 0, SECOND);
    found(new Wanted(Wanted.ANYWHERE, 1, 1, 10), 0, SECOND);
    found(new Wanted(Wanted.ANYWHERE, 0, 1, 2), 0, SECOND);
    found(new Wanted(Wanted.ANYWHERE, 0, 3, 10), 0, SECOND);
    assertBad(check(), 0, 4, 0);
  }

  @Test
  void aHitSomewhereElseThanItsRowIsWrong() {
    found(ALL, 0, new Hit(1, 1, FIRST.value()));
    found(ALL, 0, new Hit(0, 2, FIRST.value()));
    found(ALL, 0, new Hit(0, 1, UNSURE.value()));
    found(ALL, 0, new Hit(0, 3, UNSURE.value()));
    assertBad(check(), 0, 4, 0);
  }

  @Test
  void whatWasTrimmedMeanwhileMayBeFoundOrNot() {
    history.search(new Search(ALL, 2, Map.of(0, new Gone(0, 1)), List.of(SECOND)));
    history.search(new Search(ALL, 2, Map.of(0, new Gone(0, 1)), List.of(FIRST, SECOND)));
    assertThat(check().isGood()).isTrue();
  }

  @Test
  void whatWasTrimmedBeforeIsWrong() {
    history.search(new Search(ALL, 2, Map.of(0, new Gone(1, 1)), List.of(FIRST, SECOND)));
    assertBad(check(), 0, 1, 0);
  }

  @Test
  void anAppendOnItsWayMayHavePushedAnOldEntryOut() {
    History keepsOne = new History(1, 1);
    keepsOne.appending(0);
    keepsOne.append(new Append(0, FIRST.value(), Outcome.ACKNOWLEDGED, 1), 1);
    keepsOne.appending(0);
    assertThat(keepsOne.surelyGoneThrough(0)).isZero();
    assertThat(keepsOne.perhapsGoneThrough(0)).isEqualTo(1);
    keepsOne.append(new Append(0, REFUSED.value(), Outcome.REFUSED, 0), 1);
    assertThat(keepsOne.perhapsGoneThrough(0)).isZero();
  }

  @Test
  void anIndexMustHaveEachRowOnceAndNothingElse() {
    assertBad(checkIndex(FIRST, SECOND), 0, 0, 1);
    assertBad(checkIndex(FIRST, SECOND, UNSURE, SECOND), 0, 0, 1);
    assertBad(checkIndex(FIRST, SECOND, UNSURE, REFUSED), 0, 0, 1);
  }

  private void found(Wanted wanted, long due, Hit... hits) {
    history.search(new Search(wanted, due, Map.of(), List.of(hits)));
  }

  private SearchVerdict check() {
    return SearchChecker.check(history, ROWS, Map.of());
  }

  private SearchVerdict checkIndex(Hit... hits) {
    return SearchChecker.check(history, ROWS, Map.of("node", List.of(hits)));
  }

  private static void assertBad(SearchVerdict verdict, int missed, int wrong, int mismatches) {
    assertThat(verdict.isGood()).isFalse();
    assertThat(verdict.missed()).isEqualTo(missed);
    assertThat(verdict.wrongHits()).isEqualTo(wrong);
    assertThat(verdict.indexMismatches()).isEqualTo(mismatches);
    assertThat(verdict.examples()).hasSize(missed + wrong + mismatches);
  }
}
