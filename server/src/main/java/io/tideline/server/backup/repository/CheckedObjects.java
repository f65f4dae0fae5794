package io.tideline.server.backup.repository;

import static io.tideline.server.backup.repository.ObjectFormat.CHUNK_BYTES;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.tideline.server.backup.storage.ObjectStore;
import io.tideline.server.backup.storage.TargetException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.OptionalInt;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads objects in their envelopes, one chunk at a time. No byte is handed on before its
 * chunk is checked.
 *
 * <p>Threading: safe for many threads.
 */
final class CheckedObjects {
  private final ObjectStore store;
  private final @Nullable RepositoryKey key;

  CheckedObjects(ObjectStore store, @Nullable RepositoryKey key) {
    this.store = store;
    this.key = key;
  }

  long storedBytes(long contentBytes) {
    return ObjectFormat.storedBytes(contentBytes, key);
  }

  void put(String name, byte[] content) throws IOException {
    put(name, new ByteArrayInputStream(content), content.length, OptionalInt.empty());
  }

  /** Stores all of a stream, or nothing if it has another size or checksum. */
  void put(String name, InputStream content, long size, OptionalInt crc32c) throws IOException {
    ObjectFormat format = ObjectFormat.create(name, key);
    byte[] buffer = new byte[fullChunkBytes()];
    CRC32C crc = new CRC32C();
    long total = 0;
    try (ObjectStore.Upload upload = store.upload(name, storedBytes(size))) {
      upload.write(format.header(), 0, ObjectFormat.headerBytes(key));
      int length = CHUNK_BYTES;
      for (long number = 0; length == CHUNK_BYTES && total <= size; number++) {
        length = content.readNBytes(buffer, 0, CHUNK_BYTES);
        total += length;
        crc.update(buffer, 0, length);
        upload.write(buffer, 0, format.seal(number, buffer, length));
      }
      int found = (int) crc.getValue();
      if (total != size || found != crc32c.orElse(found)) {
        throw new IOException(
            "the source of %s is damaged: it has %d bytes with checksum %08x, but should have %d with %08x"
                .formatted(where(name), total, found, size, crc32c.orElse(found)));
      }
      upload.commit();
    }
  }

  byte[] get(String name) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    copy(name, content);
    return content.toByteArray();
  }

  <T> T get(String name, Parser<T> parser) throws IOException {
    try {
      return parser.parseFrom(get(name));
    } catch (InvalidProtocolBufferException e) {
      throw damaged(name, e.getMessage());
    }
  }

  /** Hands on the content of an object, and returns its size. */
  long copy(String name, OutputStream out) throws IOException {
    byte[] buffer = new byte[fullChunkBytes()];
    try (InputStream in = store.read(name, 0, Long.MAX_VALUE)) {
      ObjectFormat format = ObjectFormat.read(in, name, key, where(name));
      for (long number = 0; ; number++) {
        int length = readChunk(name, format, in, number, buffer);
        out.write(buffer, 0, length);
        if (length < CHUNK_BYTES) {
          return number * CHUNK_BYTES + length;
        }
      }
    }
  }

  ObjectFormat formatOf(String name) throws IOException {
    try (InputStream in = store.read(name, 0, ObjectFormat.headerBytes(key))) {
      return ObjectFormat.read(in, name, key, where(name));
    }
  }

  /** Reads only the chunks that hold a part of the content, which must not be empty. */
  byte[] getRange(String name, ObjectFormat format, long offset, int length) throws IOException {
    long first = offset / CHUNK_BYTES;
    long last = (offset + length - 1) / CHUNK_BYTES;
    byte[] buffer = new byte[fullChunkBytes()];
    byte[] range = new byte[length];
    long start = ObjectFormat.headerBytes(key) + first * buffer.length;
    try (InputStream in = store.read(name, start, (last - first + 1) * buffer.length)) {
      int filled = 0;
      for (long number = first; number <= last; number++) {
        int from = (int) (offset + filled - number * CHUNK_BYTES);
        int count = Math.min(length - filled, CHUNK_BYTES - from);
        if (readChunk(name, format, in, number, buffer) < from + count) {
          throw damaged(name, "its content ends before byte " + (offset + length));
        }
        System.arraycopy(buffer, from, range, filled, count);
        filled += count;
      }
    }
    return range;
  }

  private int readChunk(
      String name, ObjectFormat format, InputStream in, long number, byte[] buffer)
      throws IOException {
    int length = format.open(number, buffer, in.readNBytes(buffer, 0, buffer.length));
    if (length < 0) {
      long offset = ObjectFormat.headerBytes(key) + number * buffer.length;
      throw damaged(name, "the chunk at byte " + offset + " does not match its checksum");
    }
    return length;
  }

  TargetException damaged(String name, @Nullable String reason) {
    return ObjectFormat.damaged(where(name), String.valueOf(reason));
  }

  String where(String name) {
    return store.location() + "/" + name;
  }

  private int fullChunkBytes() {
    return CHUNK_BYTES + ObjectFormat.trailerBytes(key);
  }
}
