package io.tideline.lab.bench.messenger;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class QuestionTest {
  private final Question question = new Question(0, "lunch", List.of(line(1), line(30)));

  @Test
  void onlyAFullPageMayLackAHitAndOnlyAnOlderOne() {
    question.check(pageFrom(30));

    assertThatThrownBy(() -> question.check(pageFrom(29))).hasMessageContaining("id=30,");
    assertThatThrownBy(() -> question.check(List.of(line(30)))).hasMessageContaining("id=1,");
  }

  @Test
  void hitsComeOnceAndNewestFirst() {
    assertThatThrownBy(() -> question.check(Collections.nCopies(Backend.PAGE, line(30))))
        .hasMessageContaining("repeated");
    assertThatThrownBy(() -> question.check(pageFrom(30).reversed()))
        .hasMessageContaining("misplaced");
  }

  private static List<Line> pageFrom(long newest) {
    return LongStream.range(0, Backend.PAGE).mapToObj(i -> line(newest - i)).toList();
  }

  private static Line line(long id) {
    return new Line(0, id, 0, "lunch");
  }
}
