package io.tideline.server.service.validate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.tideline.server.service.Samples;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import org.junit.jupiter.api.Test;

/** What other wrong requests are answered is in {@code BadInputIT}. */
final class MessageValidatorTest {

  @Test
  void configuredMessageLimitIsTheOneThatCounts() {
    int limit = Limits.MESSAGE_BYTES_CEILING;
    MessageValidator large = new MessageValidator(limit);
    assertThatCode(() -> large.validate(FieldPath.of("m"), true, Samples.messageOfSize(limit)))
        .doesNotThrowAnyException();
    FailureException thrown =
        catchThrowableOfType(
            FailureException.class,
            () -> large.validate(FieldPath.of("m"), true, Samples.messageOfSize(limit + 1)));
    assertThat(thrown.failure().limit()).isEqualTo(limit + " bytes");
  }
}
