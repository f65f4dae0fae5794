package io.tideline.server.backup.repository;

import io.tideline.server.backup.storage.ObjectStore;
import java.io.IOException;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Remembers which tables and erasures somebody has found damaged. A backup takes a marked object
 * for absent and sends it again, which also mends the earlier backups that share it. Until then the
 * object stays, because its other chunks may still be of use.
 *
 * <p>Threading: safe for many threads.
 */
final class DamageMarks {

  private static final String PREFIX = Layout.DAMAGED + "/";

  private final ObjectStore store;
  private final CheckedObjects objects;

  DamageMarks(ObjectStore store, CheckedObjects objects) {
    this.store = store;
    this.objects = objects;
  }

  /** Whether later backups would reuse an object, and not write their own. */
  static boolean isReused(String object) {
    return Layout.isKnown(object)
        && (object.startsWith(Layout.TABLES + "/") || object.startsWith(Layout.ERASURES + "/"));
  }

  static String markOf(String object) {
    return PREFIX + object;
  }

  /** The names of the marked objects. */
  Set<String> all() throws IOException {
    return store.list(Layout.DAMAGED).stream()
        .map(mark -> mark.name().substring(PREFIX.length()))
        .filter(DamageMarks::isReused)
        .collect(Collectors.toSet());
  }

  void add(String object) throws IOException {
    objects.put(markOf(object), new byte[0]);
  }

  void remove(String object) throws IOException {
    store.delete(markOf(object));
  }
}
