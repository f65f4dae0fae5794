package io.tideline.tools.formats;

import java.io.IOException;
import java.util.List;

/** Reads one format. It keeps no state between calls. */
interface ExportReader {
  /**
   * Whether a file looks like this format.
   *
   * @param head the beginning of its text, which may end anywhere
   */
  boolean recognizes(ExportFile file, String head);

  /**
   * Reads an export to its end.
   *
   * @param files the one file, or all files of a zip or a directory, attachments included
   * @throws io.tideline.tools.cli.ToolException if a file is cut off or of another format, or if
   *     {@code options} leave a question open
   */
  void read(List<ExportFile> files, ReadOptions options, ExportSink sink) throws IOException;
}
