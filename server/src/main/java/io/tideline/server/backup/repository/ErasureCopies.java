package io.tideline.server.backup.repository;

import com.google.common.hash.Hashing;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.server.command.format.ProtoFormat;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/** The list of erasures in a repository: one object for each, so that nobody rewrites another's. */
public final class ErasureCopies {

  /** Hex digits that tell erasures of different clusters apart. */
  private static final int FINGERPRINT_CHARS = 16;

  private ErasureCopies() {}

  /** Adds those that the repository lacks, or has only with a mark of damage. */
  public static void copy(List<Erasure> erasures, Repository repository) throws IOException {
    if (erasures.isEmpty()) {
      return;
    }
    Set<String> present = erasures.size() > 1 ? Set.copyOf(repository.erasureNames()) : Set.of();
    Set<String> damaged = repository.damageMarks().all();
    for (Erasure erasure : erasures) {
      String object = Layout.erasure(name(erasure));
      if (!present.contains(name(erasure)) || damaged.contains(object)) {
        repository.putErasure(name(erasure), erasure.toByteArray());
      }
      if (damaged.contains(object)) {
        repository.damageMarks().remove(object);
      }
    }
  }

  /**
   * Those that the repository has beyond the known ones.
   *
   * @throws IOException if one cannot be read: a restore must not go on without it
   */
  public static List<Erasure> read(Repository repository, List<Erasure> known) throws IOException {
    Set<String> knownNames = Set.copyOf(known.stream().map(ErasureCopies::name).toList());
    return ReadAhead.all(
        repository.erasureNames().stream().filter(name -> !knownNames.contains(name)).toList(),
        name -> ProtoFormat.parse(Erasure.parser(), repository.erasure(name), "erasure " + name));
  }

  private static String name(Erasure erasure) {
    String salt = Hashing.sha256().hashBytes(erasure.getSalt().toByteArray()).toString();
    return erasure.getTimeMs() + "-" + salt.substring(0, FINGERPRINT_CHARS);
  }
}
