package io.tideline.server.tablestore.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The expected signatures were made by the Java SDK. */
final class SignerTest {

  private static final String PATH = "/ListTable";
  private static final String MD5_OF_NOTHING = "1B2M2Y8AsgTpgAmY7PhCfg==";
  private static final String V2 = "QDGxtyvys7TPQycilbBLag2r4nY=";
  private static final String V4 = "owtbOIaXEaYnIDMwj0kxfdd/781CVhWhCSQ7QVJfiYA=";

  private final SortedMap<String, String> request =
      new TreeMap<>(
          Map.of(
              "x-ots-date", "2026-01-02T03:04:05.678Z",
              "x-ots-apiversion", "2015-12-31",
              "x-ots-accesskeyid", "ak",
              "x-ots-instancename", "inst",
              "x-ots-contentmd5", MD5_OF_NOTHING));

  private final SortedMap<String, String> reply =
      new TreeMap<>(
          Map.of(
              "x-ots-contentmd5", MD5_OF_NOTHING,
              "x-ots-contenttype", "protocol buffer",
              "x-ots-date", "2026-01-02T03:04:05.700Z",
              "x-ots-requestid", "r-1",
              "x-tideline-coverage", "is not signed"));

  @Test
  void version2() {
    Signer signer = Signer.v2("sk");
    request.put("x-ots-signature", V2);

    assertThat(signer.accepts(PATH, request, V2)).isTrue();
    assertThat(signer.accepts("/DeleteTable", request, V2)).isFalse();
    assertThat(signer.accepts(PATH, request, "")).isFalse();
    assertThat(Signer.v2("other").accepts(PATH, request, V2)).isFalse();
    assertThat(signer.ofReply(PATH, reply)).isEqualTo("geR/sefOXIVR+zgJJ2mOzoNJj7o=");
  }

  @Test
  void version4() {
    Signer signer = Signer.v4("sk", "20260102", "cn-hangzhou");
    request.put("x-ots-signdate", "20260102");
    request.put("x-ots-signregion", "cn-hangzhou");
    request.put("x-ots-signaturev4", V4);

    assertThat(signer.accepts(PATH, request, V4)).isTrue();
    assertThat(Signer.v4("sk", "20260103", "cn-hangzhou").accepts(PATH, request, V4)).isFalse();
    assertThat(signer.ofReply(PATH, reply)).isEqualTo("6Aegq8wv33HRKE8vJBM9vhu3WMw=");
  }
}
