package io.tideline.server.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.server.backup.storage.ObjectStore.Stored;
import io.tideline.server.backup.storage.ObjectStore.Upload;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** What every kind of store does alike. */
abstract class ObjectStoreContract {
  /** Three parts for S3. */
  static final int LARGE_BYTES = 2 * S3Store.PART_BYTES_MIN + 17;

  /** An empty store; the same one throughout a test. */
  abstract ObjectStore store();

  @Test
  void anObjectIsReadWholeAndInParts() throws IOException {
    byte[] content = bytes(100_000);
    put(store(), "a/b", bytes(5));
    put(store(), "a/b", content);
    put(store(), "a/empty", new byte[0]);

    assertThat(get(store(), "a/b", 0, Long.MAX_VALUE)).isEqualTo(content);
    assertThat(get(store(), "a/b", 7, 3)).isEqualTo(Arrays.copyOfRange(content, 7, 10));
    assertThat(get(store(), "a/b", 99_998, 50)).hasSize(2).endsWith(content[99_999]);
    assertThat(get(store(), "a/empty", 0, 6)).isEmpty();
    assertThat(store().find("a/b").orElseThrow().size()).isEqualTo(100_000);
  }

  @Test
  void aLargeObjectAppearsWithItsCommit() throws IOException {
    byte[] content = bytes(LARGE_BYTES);
    try (Upload upload = store().upload("tables/large", content.length)) {
      upload.write(content, 0, 11);
      upload.write(content, 11, content.length - 11);
      assertThat(store().list("tables")).isEmpty();
      upload.commit();
    }

    assertThat(Arrays.mismatch(get(store(), "tables/large", 0, Long.MAX_VALUE), content))
        .isEqualTo(-1);
    assertThat(store().discardUploads(Long.MAX_VALUE)).isZero();
  }

  @Test
  void anUploadThatIsClosedLeavesNothingAndOneThatIsAbandonedIsDiscarded() throws IOException {
    byte[] content = bytes(S3Store.PART_BYTES_MIN + 1);
    try (Upload closed = store().upload("tables/closed", LARGE_BYTES)) {
      closed.write(content, 0, content.length);
    }
    assertThat(store().discardUploads(Long.MAX_VALUE)).isZero();

    store().upload("tables/abandoned", LARGE_BYTES).write(content, 0, content.length);
    assertThat(store().discardUploads(1)).isZero();
    assertThat(store().discardUploads(Long.MAX_VALUE)).isOne();
    assertThat(store().discardUploads(Long.MAX_VALUE)).isZero();
    assertThat(store().anyName()).isEmpty();
  }

  @Test
  void aListingHasAllOfOneFolderInOrder() throws IOException {
    List<String> names = IntStream.range(10, 21).mapToObj(i -> "log/1/" + i).toList();
    for (String name : names.reversed()) {
      put(store(), name, bytes(1));
    }
    put(store(), "log/12/1", bytes(1));

    assertThat(store().list("log/1")).map(Stored::name).isEqualTo(names);
    assertThat(store().list("log")).hasSize(12);
    assertThat(store().list("none")).isEmpty();
    for (int i = 0; i < 10; i++) {
      put(store(), "many/" + i + "/a", bytes(1));
      put(store(), "many/" + i + "/b", bytes(1));
    }
    put(store(), "many/object", bytes(1));
    assertThat(store().folders("many")).hasSize(10).startsWith("many/0").isSorted();
    assertThat(store().folders("log")).containsExactly("log/1", "log/12");
    assertThat(store().folders("none")).isEmpty();
    assertThat(store().find("log/1/1")).isEmpty();
    assertThat(store().anyName()).isPresent();
  }

  @Test
  void aDeletedObjectIsMissing() throws IOException {
    put(store(), "log/1/1", bytes(1));
    store().delete("log/1/1");
    store().delete("log/1/1");

    assertThat(store().find("log/1/1")).isEmpty();
    assertFails(Kind.MISSING, () -> get(store(), "log/1/1", 0, 1))
        .hasMessage(store().location() + "/log/1/1 is missing");
  }

  static AbstractThrowableAssert<?, ?> assertFails(Kind kind, ThrowingCallable call) {
    return assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            TargetException.class, e -> assertThat(e.kind()).as("%s", e).isEqualTo(kind));
  }

  static byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    new Random(count).nextBytes(bytes);
    return bytes;
  }

  static void put(ObjectStore store, String name, byte[] content) throws IOException {
    try (Upload upload = store.upload(name, content.length)) {
      upload.write(content, 0, content.length);
      upload.commit();
    }
  }

  static byte[] get(ObjectStore store, String name, long offset, long length) throws IOException {
    try (InputStream in = store.read(name, offset, length)) {
      return in.readAllBytes();
    }
  }
}
