package io.tideline.lsm.inspect;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.EngineState;
import io.tideline.lsm.file.FileNames;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.manifest.ManifestReader;
import io.tideline.lsm.manifest.RunMeta;
import io.tideline.lsm.row.InternalKey;
import io.tideline.lsm.row.KeyRanges;
import io.tideline.lsm.table.TableMeta;
import io.tideline.lsm.table.TableProperties;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** Describes manifests and the tables they name. */
public final class EngineInspector {

  /**
   * A table as its manifest tells.
   *
   * @param name file name
   * @param size bytes
   * @param crc32c of the whole file
   * @param origin engine and file id in the file's header, as {@code <engine id>/<file id>}
   * @param liveBytes how much of it counts, {@code size} unless it is virtual
   * @param bounds of a virtual table, the ranges that count as {@code [key, key)}; empty if all of
   *     it counts
   * @param firstKey smallest key in words: {@code timeline 6162} or {@code record 3 6162}, in hex
   */
  public record TableInfo(
      String name,
      long size,
      int crc32c,
      String origin,
      long liveBytes,
      List<String> bounds,
      long groups,
      long rows,
      long rawBytes,
      long minMillis,
      long maxMillis,
      long minLogIndex,
      long maxLogIndex,
      boolean hasUpdates,
      boolean hasTrims,
      boolean hasRecords,
      String firstKey,
      String lastKey) {}

  /** A run: the merged content of memtables, named by the generation of the oldest of them. */
  public record RunInfo(long generation, List<TableInfo> tables) {}

  /**
   * A manifest.
   *
   * @param runs newest first
   * @param edits valid edits in the file
   * @param validBytes bytes of the file that are in use
   * @param tornTail whether bytes of an edit that was never acknowledged follow: harmless
   */
  public record ManifestInfo(
      UUID engineId,
      EngineState state,
      long nextFileId,
      long nextGeneration,
      int edits,
      long validBytes,
      boolean tornTail,
      List<RunInfo> runs) {}

  private EngineInspector() {}

  /**
   * Whether a directory has neither a manifest nor tables, as a crash leaves it while an engine is
   * made. An engine begins anew there. With tables it refuses to: they have lost their manifest.
   */
  public static boolean isUnbegun(FileSystem fileSystem, Path directory) throws IOException {
    return fileSystem.list(directory).stream()
        .noneMatch(name -> name.equals(FileNames.MANIFEST) || FileNames.tableId(name).isPresent());
  }

  /** A manifest that is missing is damage, too. */
  static ManifestReader.Content readManifest(FileSystem fileSystem, Path directory)
      throws IOException {
    Path manifest = directory.resolve(FileNames.MANIFEST);
    try {
      return ManifestReader.read(fileSystem, manifest);
    } catch (NoSuchFileException e) {
      throw new CorruptionException(manifest, 0, "a manifest", "no file");
    }
  }

  /** Describes the manifest of an engine's directory. */
  public static ManifestInfo manifest(FileSystem fileSystem, Path directory) throws IOException {
    ManifestReader.Content content = readManifest(fileSystem, directory);
    return new ManifestInfo(
        content.engineId(),
        content.state().state(),
        content.state().nextFileId(),
        content.state().nextGeneration(),
        content.edits().size(),
        content.end(),
        content.torn(),
        content.state().runs().stream().map(EngineInspector::run).toList());
  }

  private static RunInfo run(RunMeta run) {
    return new RunInfo(
        run.generation(), run.tables().stream().map(EngineInspector::table).toList());
  }

  private static TableInfo table(TableMeta meta) {
    TableProperties properties = meta.properties();
    return new TableInfo(
        FileNames.table(meta.fileId()),
        meta.size(),
        meta.crc32c(),
        meta.origin().engineId() + "/" + meta.origin().fileId(),
        meta.liveBytes(),
        meta.isVirtual()
            ? meta.bounds().list().stream().map(EngineInspector::text).toList()
            : List.of(),
        properties.groups(),
        properties.rows(),
        properties.rawBytes(),
        properties.minMillis(),
        properties.maxMillis(),
        properties.minLogIndex(),
        properties.maxLogIndex(),
        properties.has(TableProperties.HAS_OTHER_THAN_APPENDS),
        properties.has(TableProperties.HAS_TRIMS),
        properties.has(TableProperties.HAS_RECORDS),
        keyText(properties.minKey()),
        keyText(properties.maxKey()));
  }

  private static String text(KeyRanges.Range range) {
    return "[" + keyText(range.low()) + ", " + keyText(range.high()) + ")";
  }

  /**
   * Names of the tables that were found damaged and are kept in {@code quarantine/} of an engine's
   * directory; beside each is a text of what was found.
   */
  public static List<String> quarantined(FileSystem fileSystem, Path directory) throws IOException {
    Path quarantine = directory.resolve(FileNames.QUARANTINE);
    return fileSystem.exists(quarantine)
        ? fileSystem.list(quarantine).stream()
            .filter(name -> FileNames.tableId(name).isPresent())
            .toList()
        : List.of();
  }

  /** An internal key in words. */
  static String keyText(byte[] internalKey) {
    return InternalKey.toText(internalKey);
  }
}
