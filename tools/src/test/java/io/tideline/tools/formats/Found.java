package io.tideline.tools.formats;

import io.tideline.tools.chat.ChatMessage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** All that a reader has found. */
final class Found implements ExportSink {
  final List<ChatMessage> messages = new ArrayList<>();
  final List<String> places = new ArrayList<>();
  final Map<String, Integer> leftOut = new TreeMap<>();
  final Map<String, List<String>> notStored = new TreeMap<>();
  final List<String> members = new ArrayList<>();
  final Map<String, Boolean> isMember = new TreeMap<>();
  final List<String> unclear = new ArrayList<>();
  final Map<String, String> titles = new TreeMap<>();
  final List<String> bad = new ArrayList<>();

  static Found in(Path export) throws IOException {
    return in(export, Exports.detect(export), ReadOptions.NONE);
  }

  static Found in(Path export, ExportFormat format, ReadOptions options) throws IOException {
    Found found = new Found();
    Exports.read(export, format, options, found);
    return found;
  }

  /** Conversation, sender, time, text and further fields, with ' for ". */
  List<String> rows() {
    return messages.stream()
        .map(
            m ->
                String.join(
                    "|",
                    m.conversation(),
                    m.sender(),
                    Long.toString(m.timeMillis()),
                    m.text(),
                    m.extra().toString().replace('"', '\'')))
        .toList();
  }

  @Override
  public void message(ChatMessage message, String place) {
    messages.add(message);
    places.add(place);
  }

  @Override
  public void leftOut(String reason) {
    leftOut.merge(reason, 1, Integer::sum);
  }

  @Override
  public void notStored(String field, String value) {
    notStored.computeIfAbsent(field, _ -> new ArrayList<>()).add(value);
  }

  @Override
  public void member(String conversation, String user) {
    members.add(conversation + " " + user);
  }

  @Override
  public void bad(String place, String cause) {
    bad.add(place + ": " + cause);
  }

  @Override
  public boolean readsEvents() {
    return true;
  }

  @Override
  public void memberEvent(MemberEvent event) {
    isMember.put(event.user(), event.isMember());
  }

  @Override
  public void unclearEvent(String reason, String place) {
    unclear.add(reason);
  }

  @Override
  public void title(String conversation, String title, long timeMillis) {
    titles.put(conversation, title);
  }
}
