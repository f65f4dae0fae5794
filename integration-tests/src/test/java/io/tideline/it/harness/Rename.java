package io.tideline.it.harness;

import java.util.List;

/**
 * An upgrade step that replaces text in a program or a command of the last release.
 *
 * @param name what the changelog calls the removed name
 * @param successor what the same line of the changelog calls its replacement
 */
public record Rename(String name, String successor, String from, String to) {

  /** All that the programs and commands in the manual of 0.7 need. */
  public static final List<Rename> SINCE_LAST_RELEASE =
      List.of(
          new Rename("FullEntry", "Entry", "FullEntry ", "Entry "),
          new Rename("FullEntry.entry", "Entry", "liked.entry().", "liked."),
          new Rename("fullEntries", "entries", ".fullEntries()", ".entries()"),
          new Rename("unreadMessages", "unread", ".unreadMessages(", ".unread("),
          new Rename("requestId", "key", ".requestId(", ".key("),
          new Rename("DeviceEvent.type", "kind", "event.type()", "event.kind()"),
          new Rename(
              "DeviceEvent.Type", "DeviceEvent.Kind", "DeviceEvent.Type", "DeviceEvent.Kind"),
          new Rename("--as-delivered", "--from-inbox", "--as-delivered", "--from-inbox"));

  public static String applyAll(String text) {
    String renamed = text;
    for (Rename rename : SINCE_LAST_RELEASE) {
      renamed = renamed.replace(rename.from, rename.to);
    }
    return renamed;
  }
}
