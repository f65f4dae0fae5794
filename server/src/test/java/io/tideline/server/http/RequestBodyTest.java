package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.http.Caller.Refusal;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.error.Limits;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Bodies as clients compress them, and as editors and libraries encode them. */
final class RequestBodyTest {

  private static final String JSON = "application/json";
  private static final String STREAM = "application/connect+json";
  private static final String[] GZIP = {"Content-Encoding", "gzip"};
  private static final String[] GZIP_MESSAGES = {"Connect-Content-Encoding", "gzip"};

  private static final byte[] TAIL =
      ("{\"store\":\"im\",\"positions\":[{\"timeline\":" + Caller.timeline("tailed") + "}]}")
          .getBytes(UTF_8);

  @TempDir private static Path directory;
  private static TestNode node;
  private static Caller http;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
    node.append("im", "tailed", "followed");
    http = new Caller(node);
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  @Test
  void gzippedCallsAreServed() throws Exception {
    byte[] json = append("zipped", "json").getBytes(UTF_8);
    byte[] proto = TestNode.appending("im", "zipped", "proto").toByteArray();
    byte[] members =
        Bytes.concat(
            gzip(Arrays.copyOf(json, 9)),
            gzip(new byte[0]),
            gzip(Arrays.copyOfRange(json, 9, json.length)));

    assertServed(post("Append", JSON, gzip(json), GZIP));
    assertServed(post("Append", "application/proto", gzip(proto), GZIP));
    assertServed(post("Append", JSON, members, "Content-Encoding", "X-GZIP"));
    assertServed(post("ListStores", "application/proto", new byte[0], GZIP));
    assertThat(texts("zipped")).containsExactly("json", "proto", "json");
  }

  @Test
  void theFlagOfAStreamsMessageSaysWhetherItIsGzipped() throws Exception {
    assertThat(firstMessage(envelope(1, gzip(TAIL)), GZIP_MESSAGES)).contains("followed");
    assertThat(firstMessage(envelope(0, TAIL), GZIP_MESSAGES)).contains("followed");
    assertThat(firstMessage(envelope(1, gzip(TAIL))))
        .contains("MALFORMED_REQUEST", "Connect-Content-Encoding");
  }

  @Test
  void theRequestForEventsMayBeGzipped() throws Exception {
    var call = post("Tail", JSON, gzip(TAIL), GZIP).header("Accept", "text/event-stream");
    try (var lines = http.send(call, BodyHandlers.ofLines()).body()) {
      assertThat(lines.findFirst().orElseThrow()).contains("followed");
    }
  }

  @Test
  void theLimitIsOnWhatABodyInflatesTo() throws Exception {
    byte[] largest = (" ".repeat(Limits.REQUEST_BYTES_MAX - 2) + "{}").getBytes(UTF_8);
    byte[] larger = gzip(Bytes.concat(largest, new byte[] {' '}));

    assertServed(post("ListStores", JSON, gzip(largest), GZIP));
    Refusal refusal = http.refused(400, post("ListStores", JSON, larger, GZIP));
    assertThat(refusal.reason()).isEqualTo("TOO_LARGE");
    assertThat(refusal.message()).contains("8388608 bytes once it is inflated");
    assertThat(firstMessage(envelope(1, larger), GZIP_MESSAGES)).contains("TOO_LARGE");
  }

  @Test
  void brokenGzipIsRefusedAndWritesNothing() throws Exception {
    byte[] plain = append("broken", "text").getBytes(UTF_8);
    byte[] whole = gzip(plain);
    byte[] wrongChecksum = whole.clone();
    wrongChecksum[whole.length - 8]++;
    byte[] emptyMembers =
        Bytes.concat(Collections.nCopies(50_000, gzip(new byte[0])).toArray(byte[][]::new));

    for (byte[] body :
        List.of(plain, Arrays.copyOf(whole, whole.length - 1), wrongChecksum, emptyMembers)) {
      Refusal refusal = http.refused(400, post("Append", JSON, body, GZIP));
      assertThat(refusal.reason()).isEqualTo("MALFORMED_REQUEST");
      assertThat(refusal.message()).contains("is not valid gzip");
    }
    assertThat(texts("broken")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "true,  '',                        Grüße 北京 😀",
    "true,  ; charset=iso-8859-1,      Grüße 北京 😀",
    "false, ;charset=utf8,             Grüße 北京 😀",
    "false, ; charset=us-ascii,        Grüße 北京 😀",
    "false, ; charset=ISO-8859-1,      Grüße 北京 😀",
    "false, ; charset=windows-1252,    Grüße 北京 😀",
    "false, ; charset=utf8mb4,         Grüße 北京 😀",
  })
  void utf8IsReadWithAMarkOrADefaultLabel(boolean isMarked, String parameters, String text)
      throws Exception {
    String timeline = isMarked + "-" + parameters.hashCode();
    String saved = (isMarked ? "\ufeff" : "") + append(timeline, text) + "\r\n";

    assertServed(post("Append", JSON + parameters, saved.getBytes(UTF_8)));
    assertServed(post("Append", JSON + parameters, gzip(saved.getBytes(UTF_8)), GZIP));
    assertThat(texts(timeline)).containsExactly(text, text);
  }

  @Test
  void anotherEncodingIsRefused() throws Exception {
    String json = append("refused", "café");
    byte[] latin1 = json.getBytes(ISO_8859_1);
    // These bytes are valid UTF-8, too.
    byte[] gbk = append("refused", "学习").getBytes("GBK");

    Refusal unlabelled = http.refused(400, post("Append", JSON, latin1));
    assertThat(unlabelled.reason()).isEqualTo("INVALID_UTF8");
    assertThat(unlabelled.message()).contains("not UTF-8 at byte " + (json.indexOf('é') + 1));
    assertThat(http.refused(400, post("Append", JSON + "; charset=latin1", latin1)).reason())
        .isEqualTo("INVALID_UTF8");
    assertThat(http.refused(400, post("Append", JSON, json.getBytes(UTF_16))).message())
        .contains("not UTF-8 at byte 1");
    assertThat(http.refused(400, post("Append", JSON + "; charset=gbk", gbk)).message())
        .contains("Content-Type", "gbk");
    assertThat(texts("refused")).isEmpty();
  }

  private static String append(String timeline, String text) {
    return "{\"store\":\"im\",\"timeline\":%s,\"message\":{\"fields\":{\"text\":{\"stringValue\":\"%s\"}}}}"
        .formatted(Caller.timeline(timeline), text);
  }

  private static HttpRequest.Builder post(
      String method, String type, byte[] body, String... headers) {
    return http.json(method, "", headers)
        .setHeader("Content-Type", type)
        .POST(BodyPublishers.ofByteArray(body));
  }

  private static void assertServed(HttpRequest.Builder request) throws Exception {
    HttpResponse<String> response = http.send(request);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
  }

  private static String firstMessage(byte[] body, String... headers) throws Exception {
    var call = post("Tail", STREAM, body, headers);
    try (var in = new DataInputStream(http.send(call, BodyHandlers.ofInputStream()).body())) {
      in.skipNBytes(1);
      return new String(in.readNBytes(in.readInt()), UTF_8);
    }
  }

  private static List<String> texts(String timeline) {
    var scan = ScanRequest.newBuilder().setStore("im").setTimeline(TestNode.timeline(timeline));
    return node.timelines().scan(scan.build()).getEntriesList().stream()
        .map(entry -> entry.getMessage().getFieldsOrThrow("text").getStringValue())
        .toList();
  }

  private static byte[] envelope(int flags, byte[] message) {
    return ByteBuffer.allocate(5 + message.length)
        .put((byte) flags)
        .putInt(message.length)
        .put(message)
        .array();
  }

  static byte[] gzip(byte[] plain) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
      out.write(plain);
    }
    return packed.toByteArray();
  }
}
