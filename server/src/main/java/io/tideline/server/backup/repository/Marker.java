package io.tideline.server.backup.repository;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.RepositoryMarker;
import io.tideline.server.backup.storage.ObjectStore;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The object that makes a target a repository, and says whose it is. */
final class Marker {
  private static final int FORMAT = 1;

  private Marker() {}

  /** Marks an empty target, and leaves a marked one as it is. */
  static void create(
      ObjectStore store, String clusterId, long foundingMillis, @Nullable RepositoryKey key)
      throws IOException {
    store.create();
    if (store.anyName().isEmpty()) {
      RepositoryMarker marker =
          RepositoryMarker.newBuilder()
              .setFormat(FORMAT)
              .setClusterId(clusterId)
              .setFoundingMs(foundingMillis)
              .setKeyCheck(
                  key == null ? ByteString.EMPTY : ByteString.copyFrom(key.check(clusterId)))
              .build();
      write(store, marker);
    }
  }

  static void write(ObjectStore store, RepositoryMarker marker) throws IOException {
    new CheckedObjects(store, null).put(Layout.MARKER, marker.toByteArray());
  }

  /** The marker, if this version and this key can read the repository. */
  static RepositoryMarker read(ObjectStore store, @Nullable RepositoryKey key) throws IOException {
    if (store.find(Layout.MARKER).isEmpty()) {
      throw unmarked(store);
    }
    RepositoryMarker marker =
        new CheckedObjects(store, null).get(Layout.MARKER, RepositoryMarker.parser());
    String subject = "the backups in " + store.location();
    if (marker.getFormat() > FORMAT) {
      throw new TargetException(
          Kind.TOO_NEW,
          subject
              + (" have format " + marker.getFormat())
              + (", but this version of Tideline reads up to " + FORMAT)
              + "; use the version that wrote them, or a later one");
    }
    byte[] check = marker.getKeyCheck().toByteArray();
    if (key == null && check.length > 0) {
      throw new TargetException(
          Kind.WRONG_KEY, subject + " are encrypted; set backup.key_file to the file of their key");
    }
    if (key != null && !MessageDigest.isEqual(check, key.check(marker.getClusterId()))) {
      throw new TargetException(
          Kind.WRONG_KEY,
          subject
              + (check.length == 0
                  ? " are not encrypted, but backup.key_file is set; unset it, or choose an empty"
                      + " target"
                  : " are encrypted with another key than the one in backup.key_file"));
    }
    return marker;
  }

  private static TargetException unmarked(ObjectStore store) throws IOException {
    Optional<String> other = store.anyName();
    if (other.isEmpty()) {
      return new TargetException(
          Kind.MISSING,
          store.location() + " holds no backups; check the name, or run `tideline backup create`");
    }
    if (store.list(Layout.TABLES).stream().anyMatch(table -> Layout.isKnown(table.name()))) {
      return new TargetException(
          Kind.DAMAGED,
          store.location()
              + (" holds backups, but its object " + Layout.MARKER + " is missing")
              + "; copy it from where the backups came from");
    }
    return new TargetException(
        Kind.FOREIGN,
        store.location()
            + (" is no backup repository of Tideline: it holds other files, such as " + other.get())
            + "; backups need a folder or prefix of their own");
  }
}
