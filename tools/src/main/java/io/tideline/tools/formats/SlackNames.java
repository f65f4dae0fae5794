package io.tideline.tools.formats;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The names of a Slack workspace's users and channels, and the markup that refers to them. */
final class SlackNames {
  private static final Set<String> LISTS =
      Set.of("users.json", "org_users.json", "channels.json", "groups.json", "mpims.json");
  private static final Pattern REFERENCE =
      Pattern.compile("<((?:[@#!]|[\\w+.-]++:)[^<>|\\s]++)(?:\\|([^<>]*+))?>");

  /** By id. The ids of users and channels begin with different letters. */
  private final Map<String, String> names = new HashMap<>();

  /** The ids of members, by the folder of their conversation. */
  private final Map<String, List<String>> members = new HashMap<>();

  static boolean isList(ExportFile file) {
    return LISTS.contains(file.name());
  }

  /** Whether {@link #read} takes it. */
  static boolean isRead(ExportFile file) {
    return isList(file) || file.name().equals("dms.json");
  }

  void read(JsonInput list) throws IOException {
    String path = list.file().path();
    String folder = path.substring(0, path.lastIndexOf('/') + 1);
    list.records(
        (entry, place) -> {
          String name = entry.name("name", "id");
          if (isList(list.file())) {
            names.put(entry.name("id"), name);
            list.sink().reactingUser(name);
          }
          if (entry.at("members").isArray()) {
            // A malformed list that is skipped counts as empty, so that it lets no sender in.
            members
                .computeIfAbsent(folder + name + "/", _ -> new ArrayList<>())
                .addAll(entry.each("members", ""));
          }
          list.leaveOut(entry, "records of users and channels");
        });
  }

  boolean listsMembers(String folder) {
    return members.containsKey(folder);
  }

  /** The members of the conversation in this folder, named as senders are. */
  List<String> members(String folder) {
    return members.getOrDefault(folder, List.of()).stream().map(id -> user(id).orElse(id)).toList();
  }

  /** Whether {@link #plain} drops more than ids, such as the former name of a channel. */
  boolean losesWords(String text) {
    return REFERENCE
        .matcher(text)
        .results()
        .anyMatch(
            found ->
                found.group(2) != null
                    && (found.group(1).startsWith("!date")
                        || !spelled(found.group(1), found.group(2)).contains(found.group(2))));
  }

  Optional<String> user(String id) {
    return Optional.ofNullable(names.get(id));
  }

  /** The text as people read it: mentions by name, links with their address, nothing escaped. */
  String plain(String text) {
    return REFERENCE
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(spelled(found.group(1), found.group(2))))
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&amp;", "&");
  }

  private String spelled(String target, @Nullable String given) {
    String label = given == null ? "" : given;
    String id = target.substring(1);
    return switch (target.charAt(0)) {
      case '@', '#' -> target.charAt(0) + names.getOrDefault(id, label.isEmpty() ? id : label);
      case '!' -> label.isEmpty() ? "@" + id : label;
      default -> {
        if (label.isEmpty()) {
          yield target;
        }
        // Slack makes a link of a bare domain or mail address, with what was typed as its label.
        boolean isTyped =
            target.equals(label) || target.endsWith("://" + label) || target.endsWith(":" + label);
        yield isTyped ? label : label + " (" + target + ")";
      }
    };
  }
}
