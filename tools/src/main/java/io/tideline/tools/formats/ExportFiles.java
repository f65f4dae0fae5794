package io.tideline.tools.formats;

import io.tideline.tools.chat.PackedFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;

/** The files of an export: one file, or those in a zip or a directory, sorted by path. */
final class ExportFiles implements Closeable {
  private static final byte[] ZIP_MAGIC = {'P', 'K', 3, 4};

  private final List<ExportFile> files;
  private final @Nullable ZipFile zip;

  private ExportFiles(Stream<ExportFile> files, @Nullable ZipFile zip) {
    this.files =
        files
            .filter(file -> !file.isMember() || !PackedFiles.isHidden(file.path()))
            .sorted(Comparator.comparing(ExportFile::path))
            .toList();
    this.zip = zip;
  }

  static ExportFiles open(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      try (Stream<Path> tree = Files.walk(path, FileVisitOption.FOLLOW_LINKS)) {
        return new ExportFiles(
            tree.filter(Files::isRegularFile)
                .map(file -> onDisk(path.relativize(file), true, file)),
            null);
      }
    }
    if (!isZip(path)) {
      return new ExportFiles(Stream.of(onDisk(path.getFileName(), false, path)), null);
    }
    ZipFile zip = openZip(path);
    return new ExportFiles(
        zip.stream()
            .filter(entry -> !entry.isDirectory())
            .map(
                entry ->
                    new ExportFile(
                        entry.getName().replace('\\', '/'), true, () -> checked(zip, entry))),
        zip);
  }

  private static ExportFile onDisk(Path name, boolean isMember, Path file) {
    return new ExportFile(name.toString(), isMember, () -> Files.newInputStream(file));
  }

  private static boolean isZip(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return Arrays.equals(in.readNBytes(ZIP_MAGIC.length), ZIP_MAGIC);
    }
  }

  /** Many programs write names in UTF-8 without marking them. The others get any charset. */
  private static ZipFile openZip(Path file) throws IOException {
    try {
      return new ZipFile(file.toFile(), StandardCharsets.UTF_8);
    } catch (ZipException perhapsOtherNames) {
      return new ZipFile(file.toFile(), StandardCharsets.ISO_8859_1);
    }
  }

  /** {@link ZipFile} does not compare checksums. */
  private static InputStream checked(ZipFile zip, ZipEntry entry) throws IOException {
    return new CheckedInputStream(zip.getInputStream(entry), new CRC32()) {
      @Override
      public int read() throws IOException {
        return checkAtEnd(super.read());
      }

      @Override
      public int read(byte[] bytes, int from, int length) throws IOException {
        return checkAtEnd(super.read(bytes, from, length));
      }

      private int checkAtEnd(int read) throws ZipException {
        if (read < 0 && getChecksum().getValue() != entry.getCrc()) {
          throw new ZipException(entry.getName() + " has a wrong checksum");
        }
        return read;
      }
    };
  }

  List<ExportFile> list() {
    return files;
  }

  @Override
  public void close() throws IOException {
    if (zip != null) {
      zip.close();
    }
  }
}
