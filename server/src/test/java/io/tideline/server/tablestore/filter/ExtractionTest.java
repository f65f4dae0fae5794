package io.tideline.server.tablestore.filter;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.internal.tablestore.SingleFilter;
import io.tideline.server.tablestore.wire.Variant;
import java.util.LongSummaryStatistics;
import org.junit.jupiter.api.Test;

final class ExtractionTest {

  @Test
  void aLongMatchTellsOfItsWorkInSmallSteps() {
    Extraction extraction =
        new Extraction(SingleFilter.Extraction.newBuilder().setRegex("[ab]{900}c").build());
    LongSummaryStatistics work = new LongSummaryStatistics();

    assertThat(extraction.from(Variant.Text.of("a".repeat(2_000)), work)).isNull();

    assertThat(work.getSum()).isGreaterThan(900L * 2_000);
    assertThat(work.getMax()).isLessThan(10_000);
  }
}
