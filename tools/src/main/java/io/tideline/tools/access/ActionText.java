package io.tideline.tools.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.access.UserAction;
import io.tideline.client.access.UserActions;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** What members may do, as words after a rule: {@code send,edit,fields=text+reply_to}. */
final class ActionText {
  /** For the help of commands that take rules. */
  static final String HELP =
      """
      In a messenger's conversations, further words let members act in their own name:
        search signal react send edit recall mute members   each allows that; all stands for these
        fields=A+B         the fields that they may send and edit (at first: text)
        kinds=A+B          the kinds of their reactions (at first: any)
        member_fields=A+B  what mute lets them set (at first: muted)
        keep_earlier=N     their edits keep so many earlier versions (at first: 0)
        writes=N           a minute, of a user on a node (at first: 120)""";

  /** The characters that a name has in percent-encoding, because they would end it. */
  private static final Pattern RESERVED = Pattern.compile("[%+, ]");

  private ActionText() {}

  static UserActions read(List<String> words) {
    Set<UserAction> allowed = EnumSet.noneOf(UserAction.class);
    for (String word : words) {
      if (word.equals("all")) {
        allowed.addAll(EnumSet.range(UserAction.SEARCH, UserAction.MEMBERS));
      } else if (!word.contains("=")) {
        allowed.add(
            Arrays.stream(UserAction.values())
                .filter(action -> wordOf(action).equals(word))
                .findFirst()
                .orElseThrow(() -> unknown(word)));
      }
    }
    UserActions actions = UserActions.of(allowed);
    for (String word : words) {
      if (word.contains("=")) {
        actions = limited(actions, word);
      }
    }
    return actions;
  }

  private static UserActions limited(UserActions actions, String word) {
    String value = word.substring(word.indexOf('=') + 1);
    try {
      return switch (word.substring(0, word.indexOf('='))) {
        case "fields" -> actions.withMessageFields(names(value));
        case "kinds" -> actions.withReactionKinds(names(value));
        case "member_fields" -> actions.withMemberFields(names(value));
        case "keep_earlier" -> actions.withKeepEarlier(Integer.parseInt(value));
        case "writes" -> actions.withWritesPerMinute(positive(value));
        default -> throw unknown(word);
      };
    } catch (IllegalArgumentException wrong) {
      throw new ToolException(
          ExitCode.USAGE,
          "'" + word + "' has a wrong value",
          "Give a number, for writes at least 1, or names with + between them and %25 for a percent sign.",
          wrong);
    }
  }

  /** 0 would be taken for the default. */
  private static int positive(String value) {
    int number = Integer.parseInt(value);
    if (number < 1) {
      throw new IllegalArgumentException(value + " is below 1");
    }
    return number;
  }

  private static List<String> names(String value) {
    return Arrays.stream(value.split("\\+", -1))
        .map(name -> URLDecoder.decode(name, UTF_8))
        .toList();
  }

  private static ToolException unknown(String word) {
    return new ToolException(
        ExitCode.USAGE,
        "'" + word + "' is nothing that a rule can allow",
        "Use cursors, receipts, all, search, signal, react, send, edit, recall, mute or members;"
            + " --help has the limits.");
  }

  /** As {@link #read} takes them. */
  static List<String> write(UserActions actions) {
    List<String> words = new ArrayList<>();
    actions.actions().forEach(action -> words.add(wordOf(action)));
    addNames("fields", actions.messageFields(), words);
    addNames("kinds", actions.reactionKinds(), words);
    addNames("member_fields", actions.memberFields(), words);
    if (actions.keepEarlier() != 0) {
      words.add("keep_earlier=" + actions.keepEarlier());
    }
    if (actions.writesPerMinute() != 0) {
      words.add("writes=" + actions.writesPerMinute());
    }
    return words;
  }

  private static void addNames(String key, List<String> names, List<String> words) {
    if (!names.isEmpty()) {
      words.add(
          names.stream()
              .map(name -> RESERVED.matcher(name).replaceAll(ActionText::escape))
              .collect(Collectors.joining("+", key + "=", "")));
    }
  }

  private static String escape(MatchResult character) {
    return "%%%02X".formatted((int) character.group().charAt(0));
  }

  /** Adds them to the JSON of a rule that has any. */
  static void addTo(ObjectNode rule, UserActions actions) {
    if (actions.actions().isEmpty()) {
      return;
    }
    actions.actions().stream().map(ActionText::wordOf).forEach(rule.putArray("actions")::add);
    actions.messageFields().forEach(rule.putArray("message_fields")::add);
    actions.reactionKinds().forEach(rule.putArray("reaction_kinds")::add);
    actions.memberFields().forEach(rule.putArray("member_fields")::add);
    rule.put("keep_earlier", actions.keepEarlier())
        .put("writes_per_minute", actions.writesPerMinute());
  }

  private static String wordOf(UserAction action) {
    return action.name().toLowerCase(Locale.ROOT);
  }
}
