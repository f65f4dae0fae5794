package io.tideline.server.host;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;

/**
 * Finds out whether a node's files are a copy, as from an offline backup. The cluster may have gone
 * on after that copy was taken, and nothing in the files can tell.
 *
 * <p>A file that a node has made was last written after its birth. Programs such as tar and rsync
 * keep the time of the last write, but cannot set that of the birth.
 */
final class PutBack {
  private PutBack() {}

  /** When the files were put in place; 0 if the node has made them. Before it opens its log. */
  static long timeMillis(Path dataDirectory) throws IOException {
    long newest = 0;
    for (Path directory :
        List.of(dataDirectory, dataDirectory.resolve(ReplicaHost.LOG_DIRECTORY))) {
      if (Files.isDirectory(directory)) {
        try (DirectoryStream<Path> files =
            Files.newDirectoryStream(directory, PutBack::isOfTheNode)) {
          for (Path file : files) {
            newest = Math.max(newest, ofFile(file));
          }
        }
      }
    }
    return newest;
  }

  /** An operator may copy other files into the data directory. */
  private static boolean isOfTheNode(Path file) {
    return file.endsWith("IDENTITY")
        || file.endsWith(Path.of(ReplicaHost.LOG_DIRECTORY).resolve(file.getFileName()));
  }

  private static long ofFile(Path file) throws IOException {
    BasicFileAttributes times = Files.readAttributes(file, BasicFileAttributes.class);
    return times.isRegularFile() && times.creationTime().compareTo(times.lastModifiedTime()) > 0
        ? times.creationTime().toMillis()
        : 0;
  }
}
