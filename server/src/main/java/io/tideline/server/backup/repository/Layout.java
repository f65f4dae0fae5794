package io.tideline.server.backup.repository;

import io.tideline.proto.internal.v1.SnapshotFile;
import io.tideline.server.backup.storage.ObjectStore.Stored;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The names of a repository's objects. */
final class Layout {
  static final String MARKER = "tideline-repository";
  static final String BACKUPS = "backups";
  static final String TABLES = "tables";
  static final String LOG = "log";
  static final String LINEAGE = "lineage";
  static final String ARCHIVE = "archive";
  static final String PROGRESS = ARCHIVE + "/progress";
  static final String ERASURES = "erasures";
  static final String ACCESS = "access";
  static final String DAMAGED = "damaged";
  static final String LEASES = "leases";

  private static final String NUMBER = "([0-9]{1,18})";
  private static final String WORD = "[A-Za-z0-9][A-Za-z0-9._-]{0,199}";
  private static final Pattern CHUNK = Pattern.compile("log/N/N-N-N-N".replace("N", NUMBER));
  private static final Pattern KNOWN =
      Pattern.compile(
          String.join(
              "|",
              "(backups|erasures)/" + WORD,
              "tables/[0-9a-f]{32}-N-N-[0-9a-f]{8}".replace("N", NUMBER),
              CHUNK.pattern(),
              "access/[0-9]{18}-[0-9]{18}",
              "lineage/N|archive/progress".replace("N", NUMBER)));

  private Layout() {}

  /** Whether a name is one of ours, and not, for example, a file manager's hidden file. */
  static boolean isKnown(String name) {
    return KNOWN.matcher(name).matches();
  }

  static String backup(String id) {
    return BACKUPS + "/" + word(id);
  }

  static String erasure(String name) {
    return ERASURES + "/" + word(name);
  }

  /** These names sort as their numbers do. */
  static String access(long number, long index) {
    return String.format(Locale.ROOT, "%s/%018d-%018d", ACCESS, number, index);
  }

  static long accessNumber(String name) {
    return Long.parseLong(name.substring(ACCESS.length() + 1, name.lastIndexOf('-')));
  }

  /** A file without a fingerprint is named by its checksum. */
  static String table(SnapshotFile file) {
    HexFormat hex = HexFormat.of();
    int sum = file.getFingerprint() != 0 ? file.getFingerprint() : file.getCrc32C();
    return TABLES
        + ("/" + hex.formatHex(file.getEngineId().toByteArray()))
        + ("-" + file.getFileId() + "-" + file.getSize())
        + ("-" + hex.toHexDigits(sum));
  }

  static String lineage(long partitionId) {
    return LINEAGE + "/" + partitionId;
  }

  static String log(long partitionId) {
    return LOG + "/" + partitionId;
  }

  /** The reverse of {@link #log}; empty for a folder that is not ours. */
  static Optional<Long> partitionOf(String folder) {
    return Optional.of(lastPart(folder))
        .filter(id -> id.matches("0|[1-9][0-9]{0,17}"))
        .map(Long::valueOf);
  }

  static String chunk(ChunkInfo chunk) {
    return log(chunk.partitionId())
        + ("/" + chunk.firstIndex() + "-" + chunk.lastIndex())
        + ("-" + chunk.firstTimeMillis() + "-" + chunk.lastTimeMillis());
  }

  static Optional<ChunkInfo> chunkOf(Stored object) {
    Matcher name = CHUNK.matcher(object.name());
    return name.matches()
        ? Optional.of(
            new ChunkInfo(
                Long.parseLong(name.group(1)),
                Long.parseLong(name.group(2)),
                Long.parseLong(name.group(3)),
                Long.parseLong(name.group(4)),
                Long.parseLong(name.group(5)),
                object.size()))
        : Optional.empty();
  }

  /** What follows the last slash. */
  static String lastPart(String name) {
    return name.substring(name.lastIndexOf('/') + 1);
  }

  private static String word(String text) {
    if (!text.matches(WORD)) {
      throw new IllegalArgumentException("\"" + text + "\" cannot name an object: not " + WORD);
    }
    return text;
  }
}
