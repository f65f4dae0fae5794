package io.tideline.it.harness;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * What a store must hold once a chat log is imported: each conversation's messages, oldest first.
 * Written from the importer's documentation, not from its code.
 *
 * @param conversations line numbers by conversation
 */
public record ChatModel(Map<String, int[]> conversations) {

  public static ChatModel of(ChatLog log) {
    return new ChatModel(
        log.messages().stream()
            .sorted(Comparator.comparingLong(ChatLog.Message::timeMillis))
            .collect(
                Collectors.groupingBy(
                    ChatLog.Message::conversation,
                    LinkedHashMap::new,
                    Collectors.collectingAndThen(
                        Collectors.toList(),
                        messages -> messages.stream().mapToInt(ChatLog.Message::line).toArray()))));
  }
}
