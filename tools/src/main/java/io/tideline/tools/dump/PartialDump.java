package io.tideline.tools.dump;

import io.tideline.client.Identifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * What an interrupted dump has left.
 *
 * @param resumeAt its last timeline, which may lack lines; the ones before it are whole
 */
record PartialDump(Path file, DumpHeader header, Identifier resumeAt) {

  /** Empty if the file has no timeline. */
  static Optional<PartialDump> of(Path file) throws IOException {
    DumpHeader header = null;
    Identifier last = null;
    try (DumpReader reader = DumpReader.open(Files.newInputStream(file))) {
      header = reader.header();
      for (StoreItem item = reader.next(); item != null; item = reader.next()) {
        last = item.timeline();
      }
    } catch (BadDumpException interruptedHere) {
      // The rest is read from the store again.
    }
    return header == null || last == null
        ? Optional.empty()
        : Optional.of(new PartialDump(file, header, last));
  }

  /** Passes on the whole timelines. */
  void copyTo(StoreSink sink, ItemCounts counts) throws IOException {
    try (DumpReader reader = DumpReader.open(Files.newInputStream(file))) {
      for (StoreItem item = reader.next();
          item != null && !item.timeline().equals(resumeAt);
          item = reader.next()) {
        sink.accept(item);
        counts.add(item);
      }
    }
  }
}
