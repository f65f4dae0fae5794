package io.tideline.server.backup.storage;

import static io.tideline.server.backup.storage.MockServer.KEYS;
import static io.tideline.server.backup.storage.MockServer.OK;
import static io.tideline.server.backup.storage.MockServer.SLOW_DOWN;
import static io.tideline.server.backup.storage.ObjectStoreContract.assertFails;
import static io.tideline.server.backup.storage.ObjectStoreContract.bytes;
import static io.tideline.server.backup.storage.ObjectStoreContract.get;
import static io.tideline.server.backup.storage.ObjectStoreContract.put;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.server.backup.storage.MockServer.Answer;
import io.tideline.server.backup.storage.MockServer.Request;
import io.tideline.server.backup.storage.ObjectStore.Stored;
import io.tideline.server.backup.storage.TargetException.Kind;
import io.tideline.server.clock.ManualScheduler;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The S3 target against answers that the real server of the tests does not give. */
@Tag("slow")
final class S3AnswersTest {
  private static final byte[] TWO_PARTS = bytes(S3Store.PART_BYTES_MIN + 1);
  private static final String TIME = "<LastModified>1970-01-01T00:00:01Z</LastModified>";
  private static final String TRUNCATED = "<IsTruncated>true</IsTruncated>";
  private static final Answer BEGUN = result("<UploadId>u</UploadId>");
  private static final Answer NO_UPLOAD = Answer.error(404, "NoSuchUpload", "");

  @AutoClose private MockServer server;
  private ObjectStore store;

  @BeforeEach
  void open() throws Exception {
    server = new MockServer();
    store = server.storeOfJob();
  }

  @Test
  void aJobRetriesForFiveMinutesAndOtherWorkThreeTimes() throws Exception {
    server.answer(SLOW_DOWN);
    assertFails(Kind.UNAVAILABLE, () -> store.list("log"))
        .hasMessageEndingWith("answers SlowDown (Reduce your rate.)");
    assertThat(server.time.millis()).isBetween(300_000L, 305_000L);

    server.answer(SLOW_DOWN);
    assertFails(Kind.UNAVAILABLE, () -> server.store(server.settings(KEYS)).list("log"));
    assertThat(server.requests).hasSize(3);
  }

  @Test
  void aJobWaitsOnlyForAServerThatItHasReached() throws Exception {
    ObjectStore unused = server.storeOfJob();
    store.delete("a");
    server.stop();

    assertFails(Kind.UNAVAILABLE, () -> unused.delete("a"));
    assertThat(server.time.millis()).isLessThan(1_000);
    assertFails(Kind.UNAVAILABLE, () -> store.delete("a"));
    assertThat(server.time.millis()).isGreaterThan(300_000);
  }

  @Test
  void aCancelledJobStopsWaiting() throws Exception {
    server.answer(SLOW_DOWN);
    ManualScheduler time = new ManualScheduler();
    TargetSettings settings = server.settings(KEYS).forJob();
    try (ObjectStore waiting = new S3Store(TargetName.bucket("s3://bucket"), settings, 1, time)) {
      FutureTask<List<Stored>> job = new FutureTask<>(() -> waiting.list("log"));
      Thread thread = Thread.ofPlatform().name("job").start(job);
      time.awaitPauses(1);
      thread.interrupt();

      assertThatThrownBy(job::get).hasCauseInstanceOf(InterruptedIOException.class);
    }
  }

  @Test
  void listingsDownloadsAndUploadsResumeWhereTheyWere() throws IOException {
    answerAfterOutages(
        result(TRUNCATED, "<NextContinuationToken>t</NextContinuationToken>", object("log/a", 1)),
        result(object("log/b", 1)));
    assertThat(store.list("log")).map(Stored::name).containsExactly("log/a", "log/b");
    assertThat(server.requests.getLast().uri()).hasParameter("continuation-token", "t");

    answerAfterOutages(new Answer(200, "ab", 5), new Answer(206, "cde", 3));
    assertThat(get(store, "a", 0, Long.MAX_VALUE)).asString(ISO_8859_1).isEqualTo("abcde");
    assertThat(server.requests.getLast().header("Range")).isEqualTo("bytes=2-4");

    server.answer(BEGUN, OK, SLOW_DOWN, OK, Answer.error(200, "InternalError", ""), result());
    put(store, "a", TWO_PARTS);
    assertThat(server.requests)
        .map(Request::method)
        .containsExactly("POST", "PUT", "PUT", "PUT", "POST", "POST");
    assertThat(server.requests.get(3).uri()).hasParameter("partNumber", "2");
  }

  @Test
  void aVanishedUploadCountsOnlyIfAnEarlierAttemptHasCompletedIt() throws IOException {
    Answer lost = Answer.error(504, "GatewayTimeout", "");
    server.answer(BEGUN, OK, OK, lost, NO_UPLOAD, result(object("a", TWO_PARTS.length)));
    put(store, "a", TWO_PARTS);

    server.answer(BEGUN, OK, OK, lost, NO_UPLOAD, result(object("a", 1)), SLOW_DOWN);
    assertFails(Kind.UNAVAILABLE, () -> put(store, "a", TWO_PARTS)).hasMessageContaining("dropped");
    assertThat(server.requests).filteredOn(r -> r.method().equals("DELETE")).hasSize(3);
  }

  @Test
  void anUploadWithoutItsStartIsJudgedByItsParts() throws IOException {
    server.answer(
        result(
            upload("p/old"),
            upload("p/active"),
            upload("p/empty"),
            upload("p/gone"),
            upload("other/old"),
            "<Upload/>"),
        result("<Part>" + TIME + "</Part><Part/>"),
        OK,
        result("<Part>" + TIME + "</Part>", "<Part>" + TIME.replace("1970", "1971") + "</Part>"),
        result(),
        NO_UPLOAD);

    assertThat(store.discardUploads(2_000)).isOne();
    assertThat(server.requests)
        .hasSize(6)
        .filteredOn(request -> request.method().equals("DELETE"))
        .map(request -> request.uri().getPath())
        .containsExactly("/bucket/p/old");
  }

  @Test
  void whatAListingLacksIsAskedForAndNeverGuessed() throws IOException {
    server.answer(
        result(
            object("log/a", 3).replace(TIME, ""),
            object("log/b", 0).replace("<Size>0</Size>", ""),
            "<Contents/>"),
        Answer.of("abc"),
        OK);
    assertThat(store.list("log"))
        .containsExactly(new Stored("log/a", 3, 7_000), new Stored("log/b", 0, 7_000));

    server.answer(result(TRUNCATED, object("log/a", 1)));
    assertFails(Kind.UNAVAILABLE, () -> store.list("log"))
        .hasMessageContaining("without NextContinuationToken");
  }

  @Test
  void everyObjectAndPartHasTheChecksumThatObjectLockRequires() throws Exception {
    server.answer(OK, OK, BEGUN, OK, OK, result());
    put(store, "empty", new byte[0]);
    put(store, "small", bytes(10));
    put(store, "large", TWO_PARTS);

    MessageDigest md5 = MessageDigest.getInstance("MD5");
    List<Request> puts = server.requests.stream().filter(r -> r.method().equals("PUT")).toList();
    assertThat(puts).hasSize(4);
    for (Request put : puts) {
      assertThat(put.header("Content-MD5"))
          .isEqualTo(
              Base64.getEncoder().encodeToString(md5.digest(put.body().getBytes(ISO_8859_1))));
    }
  }

  @Test
  void aRefusalIsFinalAndShowsItsReasonWithoutSecrets() {
    server.answer(
        Answer.error(400, "InvalidRequest", "No\nuse for hidden-token or " + "Ab3%2F".repeat(20)));

    assertFails(Kind.UNAVAILABLE, () -> put(store, "a", bytes(1)))
        .hasMessageEndingWith("answers InvalidRequest (No use for … or …)")
        .hasNoCause();
    assertThat(server.requests).hasSize(1);
  }

  @Test
  void theBucketIsInThePathOrInTheHost() throws Exception {
    String named = "backup.s3_endpoint=" + server.endpoint().replace("127.0.0.1", "localhost");
    String proxy = "backup.s3_proxy=" + server.endpoint(); // So no name is looked up.
    server.answer(Answer.error(403, "SecondLevelDomainForbidden", ""), OK);

    assertFails(Kind.INVALID, () -> server.store(server.settings(KEYS, named, proxy)).delete("a"))
        .hasMessageContaining("backup.s3_addressing to virtual");
    server.store(server.settings(KEYS, named, proxy, "backup.s3_addressing=virtual")).delete("a");

    assertThat(server.requests)
        .map(request -> request.uri().getHost() + request.uri().getPath())
        .containsExactly("localhost/bucket/p/a", "bucket.localhost/p/a");
  }

  private void answerAfterOutages(Answer... answers) {
    Answer proxy = new Answer(502, "<html>", 6);
    Answer expired = Answer.error(400, "ExpiredToken", "");
    server.answer(
        Stream.of(answers)
            .flatMap(answer -> Stream.of(SLOW_DOWN, proxy, new Answer(429, "", 0), expired, answer))
            .toArray(Answer[]::new));
  }

  private static Answer result(String... elements) {
    return Answer.of("<Result>" + String.join("", elements) + "</Result>");
  }

  private static String object(String name, int size) {
    return "<Contents><Key>p/" + name + "</Key><Size>" + size + "</Size>" + TIME + "</Contents>";
  }

  private static String upload(String key) {
    return "<Upload><Key>" + key + "</Key><UploadId>u</UploadId></Upload>";
  }
}
