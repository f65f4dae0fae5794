package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class UserConnectionTest {

  @Test
  void headersThatDifferInAnyPlaceOrInLengthAreNotEqual() {
    for (int length = 1; length <= 25; length++) {
      String header = "a".repeat(length);
      byte[] kept = header.getBytes(StandardCharsets.ISO_8859_1);
      assertThat(UserConnection.isEqual(header, kept)).isTrue();
      assertThat(UserConnection.isEqual(header + "a", kept)).isFalse();
      assertThat(UserConnection.isEqual(header.substring(1), kept)).isFalse();
      for (int place = 0; place < length; place++) {
        String other = new StringBuilder(header).replace(place, place + 1, "b").toString();
        assertThat(UserConnection.isEqual(other, kept)).as(other).isFalse();
      }
    }
  }
}
