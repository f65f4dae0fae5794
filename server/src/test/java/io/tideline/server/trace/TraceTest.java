package io.tideline.server.trace;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TraceTest {
  private static final String ID = "5c1e0f7a9b3d42e68a0c7d19f2b4e653";
  private static final String PARENT = "1d7e3a90c4b2f658";
  private static final String FIELDS = "-" + ID + "-" + PARENT + "-01";
  private static final String VALID = "00" + FIELDS;

  @ParameterizedTest
  @ValueSource(strings = {VALID, " \t" + VALID + " ", "cc" + FIELDS, "cc" + FIELDS + "-more"})
  void isPassedOnInVersion00(String header) {
    assertThat(Trace.parse(header)).returns(ID, Trace::id).returns(VALID, Trace::traceparent);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        ID,
        "ff" + FIELDS,
        "0" + FIELDS,
        VALID + "-more",
        VALID + "\n",
        "cc" + FIELDS + "more",
        "00-5C1E0F7A9B3D42E68A0C7D19F2B4E653-" + PARENT + "-01",
        "00-00000000000000000000000000000000-" + PARENT + "-01",
        "00-" + ID + "-0000000000000000-01",
        "00-" + ID + "-" + PARENT + "-1"
      })
  void invalidOneIsNone(String header) {
    assertThat(Trace.parse(header)).isNull();
  }

  @Test
  void twoHeadersAreNone() {
    Metadata headers = new Metadata();
    headers.put(Trace.HEADER, VALID);
    assertThat(Trace.of(headers)).isNotNull();
    headers.put(Trace.HEADER, VALID);
    assertThat(Trace.of(headers)).isNull();
  }
}
