package io.tideline.tools.formats;

import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.TextWidth;
import io.tideline.tools.cli.ToolException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Which columns of a table hold the fields of a message. A field that {@code --column} does not
 * name takes the column with one of its usual names, if there is exactly one.
 *
 * @param mapped indexes of columns; the values of several are joined by a blank
 * @param others the names under which all other columns are kept, by index
 */
record TableColumns(Map<Field, List<Integer>> mapped, Map<Integer, String> others) {
  private static final int SHOWN_NAMES_WIDTH_MAX = 400;

  /** The fields of {@code --column}. */
  enum Field {
    CONVERSATION("conversation conversationid channel channelid room roomid chat chatid groupid"),
    SENDER("sender senderid author authorid from fromid user userid username"),
    TIME("time tsms ts timestamp date datetime created createdat sentat"),
    TEXT("text body content message msg"),
    ID("id messageid sourceid"),
    REPLY_TO("replyto replytoid"),
    THREAD("thread threadid"),
    EDITED("edited editedat editedms isedited"),
    DELETED("deleted deletedat isdeleted"),
    /** Of a direct message. It names the conversation together with the sender. */
    RECEIVER("receiver receiverid recipient recipientid to toid touser touserid");

    private final Set<String> usualNames;

    Field(String usualNames) {
      this.usualNames = Set.of(usualNames.split(" "));
    }

    private boolean isRequired() {
      return compareTo(TEXT) <= 0;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Empty for the usual words for null, except in the text, where somebody may have typed them. */
  String cell(TableRows.Row row, int index) {
    String value = row.cell(index);
    return isNull(value) && !mapped.getOrDefault(Field.TEXT, List.of()).contains(index)
        ? ""
        : value;
  }

  static boolean isNull(String value) {
    return value.equals("\\N") || value.equals("NULL");
  }

  /** How many fields have a column among these names. */
  static int countKnown(List<String> names, Map<String, String> given) {
    Map<Field, String> chosen = byField(given);
    return (int)
        Arrays.stream(Field.values())
            .filter(f -> f != Field.RECEIVER || chosen.containsKey(f))
            .map(f -> chosen.containsKey(f) ? named(names, chosen.get(f)) : usual(names, f))
            .filter(columns -> !columns.isEmpty())
            .count();
  }

  /**
   * @param place of the header
   * @throws ToolException naming each {@code --column} that is lacking
   */
  static TableColumns of(List<String> names, ReadOptions options, String place) {
    Map<Field, String> chosen = byField(options.columns());
    Map<Field, List<Integer>> mapped = new EnumMap<>(Field.class);
    if (options.conversation().isPresent() && chosen.put(Field.CONVERSATION, "") != null) {
      throw new ToolException(
          ExitCode.USAGE,
          "both --conversation and --column conversation name the conversation",
          "Leave one out.");
    }
    chosen.forEach(
        (field, name) -> {
          List<Integer> columns = named(names, name);
          if (columns.isEmpty() && !name.isEmpty()) {
            throw new ToolException(
                ExitCode.USAGE,
                "%s: the header does not have exactly one column '%s'; it has %s"
                    .formatted(place, name, shown(names)),
                "Correct --column " + field + "=NAME.");
          } else if (!columns.isEmpty()) {
            mapped.put(field, columns);
          }
        });
    List<Field> open = new ArrayList<>();
    for (Field field : Field.values()) {
      List<Integer> columns =
          new ArrayList<>(chosen.containsKey(field) ? List.of() : usual(names, field));
      mapped.values().forEach(columns::removeAll);
      if (columns.size() == 1) {
        mapped.put(field, columns);
      } else if ((field.isRequired() && !mapped.containsKey(field))
          || (field == Field.DELETED && !columns.isEmpty())) {
        open.add(field);
      }
    }
    boolean isDirect = mapped.containsKey(Field.RECEIVER);
    if (options.conversation().isPresent() || mapped.containsKey(Field.CONVERSATION)) {
      if (isDirect && chosen.containsKey(Field.RECEIVER)) {
        throw new ToolException(
            ExitCode.USAGE,
            place
                + ": --column receiver names the conversations, but so does another column or option",
            "Leave one out; --column conversation= names none.");
      }
      mapped.remove(Field.RECEIVER);
      open.remove(Field.CONVERSATION);
    } else if (isDirect
        && (chosen.containsKey(Field.RECEIVER)
            || chosen.containsKey(Field.CONVERSATION)
            || usual(names, Field.CONVERSATION).isEmpty())) {
      open.remove(Field.CONVERSATION);
    }
    if (!open.isEmpty()) {
      throw ask(open, names, place);
    }
    return new TableColumns(mapped, others(names, mapped));
  }

  private static Map<Field, String> byField(Map<String, String> given) {
    Map<Field, String> chosen = new EnumMap<>(Field.class);
    given.forEach(
        (key, name) ->
            chosen.put(
                field(key)
                    .orElseThrow(
                        () ->
                            new ToolException(
                                ExitCode.USAGE,
                                "--column " + key + "=" + name + " names no field of a message",
                                "Write FIELD=NAME with one of " + List.of(Field.values()) + ".")),
                name));
    return chosen;
  }

  private static Optional<Field> field(String key) {
    return key.equals(ChatFormat.TIME_MILLIS)
        ? Optional.of(Field.TIME)
        : Arrays.stream(Field.values()).filter(f -> plain(f.name()).equals(plain(key))).findAny();
  }

  /** The column of this name, or those of "A+B". Empty unless each name fits exactly one. */
  private static List<Integer> named(List<String> names, String name) {
    if (name.isEmpty()) {
      return List.of();
    }
    List<Integer> same = indexes(names).filter(i -> names.get(i).equals(name)).boxed().toList();
    if (same.isEmpty()) {
      same = indexes(names).filter(i -> plain(names.get(i)).equals(plain(name))).boxed().toList();
    }
    int plus = name.indexOf('+');
    if (same.isEmpty() && plus > 0) {
      List<Integer> first = named(names, name.substring(0, plus));
      List<Integer> rest = named(names, name.substring(plus + 1));
      List<Integer> all = new ArrayList<>(first);
      all.addAll(rest);
      return first.isEmpty() || rest.isEmpty() ? List.of() : all;
    }
    return same.size() == 1 ? same : List.of();
  }

  private static List<Integer> usual(List<String> names, Field field) {
    return indexes(names)
        .filter(i -> field.usualNames.contains(plain(names.get(i))))
        .boxed()
        .toList();
  }

  private static IntStream indexes(List<String> names) {
    return IntStream.range(0, names.size());
  }

  private static String plain(String name) {
    return name.replaceAll("[-_\\h]", "").toLowerCase(Locale.ROOT);
  }

  /** A column without a name, or with one that is taken, is kept as "column_N". */
  private static Map<Integer, String> others(List<String> names, Map<Field, List<Integer>> mapped) {
    Set<String> taken =
        new HashSet<>(
            List.of(
                "",
                ChatFormat.CONVERSATION,
                ChatFormat.SENDER,
                ChatFormat.TIME_MILLIS,
                ChatFormat.TEXT,
                Fields.SOURCE_ID,
                Fields.REPLY_TO,
                Fields.THREAD,
                Fields.EDITED,
                Fields.EDITED_MILLIS));
    Map<Integer, String> others = new LinkedHashMap<>();
    for (int i = 0; i < names.size(); i++) {
      String name = taken.contains(names.get(i)) ? "column_" + (i + 1) : names.get(i);
      while (!taken.add(name)) {
        name += "_";
      }
      others.put(i, name);
    }
    mapped.values().forEach(columns -> columns.forEach(others::remove));
    return others;
  }

  private static ToolException ask(List<Field> open, List<String> names, String place) {
    return new ToolException(
        ExitCode.USAGE,
        "%s: the header does not tell which column is %s; it has %s"
            .formatted(
                place,
                open.stream().map(f -> "'" + f + "'").collect(Collectors.joining(", ")),
                shown(names)),
        open.stream()
                .map(field -> "--column " + field + "=NAME")
                .collect(Collectors.joining(" ", "Add ", "."))
            + (open.contains(Field.CONVERSATION)
                ? " For direct messages, give --column receiver=NAME instead: each pair then gets a conversation."
                    + " If all rows belong to one conversation, name it with --conversation instead."
                : "")
            + (countKnown(names, Map.of()) < 2
                ? " If the table has no header, add --header."
                : ""));
  }

  private static String shown(List<String> names) {
    return TextWidth.start(String.join(", ", names), SHOWN_NAMES_WIDTH_MAX);
  }
}
