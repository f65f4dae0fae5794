package io.tideline.server.backup.storage;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.server.clock.MonotonicClock;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/**
 * Named objects, each of which appears whole or not at all. A name is a relative path with slashes.
 * What was committed or deleted shows in the next call of any process. Every failure of the target
 * is a {@link TargetException}.
 *
 * <p>Threading: safe for many threads.
 */
public interface ObjectStore extends Closeable {

  /**
   * @param writtenMillis when it was last written, by the target's clock
   */
  record Stored(String name, long size, long writtenMillis) {}

  /** An object that is being written. Closing it without a commit leaves nothing behind. */
  interface Upload extends Closeable {
    void write(byte[] bytes, int offset, int length) throws IOException;

    /** Makes the object durable and visible, in the place of one with the same name. */
    void commit() throws IOException;
  }

  /**
   * The store that a user has named. Nothing is read or written yet.
   *
   * @param target a folder, or {@code s3://BUCKET/PREFIX}
   */
  static ObjectStore of(String target, TargetSettings settings) throws TargetException {
    try {
      return TargetName.isUrl(target)
          ? new S3Store(TargetName.bucket(target), settings)
          : new FolderStore(new RealFileSystem(), TargetName.folder(target), MonotonicClock.SYSTEM);
    } catch (IllegalArgumentException wrong) {
      throw new TargetException(
          TargetException.Kind.INVALID, "the backup target " + wrong.getMessage(), wrong);
    }
  }

  /** Names the target in messages. Two spellings of one target have the same location. */
  String location();

  /** Makes the target's folder if its parent exists. A bucket must exist already. */
  void create() throws IOException;

  /** Closes a folder to the machine's other users. A bucket has a policy of its own. */
  default void restrict() throws IOException {}

  /** The name of anything that is at the target, to tell whether it is in use. */
  Optional<String> anyName() throws IOException;

  /**
   * @param size bytes that will be written
   */
  Upload upload(String name, long size) throws IOException;

  /**
   * Reads a part of an object, or less if the object ends before.
   *
   * @param offset below the object's size, or 0
   * @param length positive; {@link Long#MAX_VALUE} for the rest
   */
  InputStream read(String name, long offset, long length) throws IOException;

  Optional<Stored> find(String name) throws IOException;

  /** All objects below a folder, at any depth, ordered by name. */
  List<Stored> list(String folder) throws IOException;

  /** The folders directly in a folder, as {@link #list} takes them, in order. One may be empty. */
  List<String> folders(String folder) throws IOException;

  /** Deletes an object durably, if it is there. */
  void delete(String name) throws IOException;

  /**
   * Removes what interrupted uploads have left.
   *
   * @param beforeMillis spares uploads that were active since then, by the target's clock
   * @return how many it removed
   */
  int discardUploads(long beforeMillis) throws IOException;
}
