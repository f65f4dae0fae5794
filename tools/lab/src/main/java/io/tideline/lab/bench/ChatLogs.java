package io.tideline.lab.bench;

import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LogReader;
import io.tideline.tools.chat.MalformedLineException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Reads the chat logs that a benchmark takes its texts from. */
public final class ChatLogs {
  private ChatLogs() {}

  /** The messages of all logs in a directory; at least one. */
  public static List<ChatMessage> read(Path directory) throws IOException {
    List<ChatMessage> pool = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(ChatLogs::isLog).sorted().toList()) {
        read(file, pool);
      }
    }
    if (pool.isEmpty()) {
      throw new IOException(directory + " has no chat in files named *.jsonl or *.jsonl.gz");
    }
    return pool;
  }

  private static boolean isLog(Path file) {
    return file.toString().endsWith(".jsonl") || file.toString().endsWith(".jsonl.gz");
  }

  private static void read(Path file, List<ChatMessage> pool) throws IOException {
    try {
      pool.addAll(LogReader.messages(file, Long.MAX_VALUE));
    } catch (MalformedLineException malformed) {
      throw new IOException(file + ": " + malformed.getMessage(), malformed);
    }
  }
}
