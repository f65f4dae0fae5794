package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
final class TortureResultTest {

  @ParameterizedTest
  @CsvSource({"1, 1, 1, true", "0, 1, 1, false", "1, 0, 1, false", "1, 1, 0, false"})
  void aRunWithoutAFindingPassesOrSaysWhyNot(long appends, long reads, long searches, boolean ok) {
    Verdict history = new Verdict(0, 0, 0, 0, 0, 0, 0, List.of());
    SearchVerdict found = new SearchVerdict(searches, 0, 0, 0, 0, List.of());

    Torture.Result result =
        new Torture.Result(
            appends, 0, 0, 0, reads, 0, history, found, 0, 0, 0, 0, Map.of(), Map.of(), 0,
            List.of());

    assertThat(result.isGood()).isEqualTo(ok);
    assertThat(result.whyInconclusive().isEmpty()).isEqualTo(ok);
  }
}
