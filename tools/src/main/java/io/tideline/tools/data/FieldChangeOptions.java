package io.tideline.tools.data;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.FieldOperation;
import io.tideline.client.Message;
import io.tideline.client.MetaUpdate;
import io.tideline.client.Value;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.ToolContext;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that change single fields of an entry or of meta. */
public final class FieldChangeOptions extends MessageOptions {
  private static final Pattern WHOLE_NUMBER = Pattern.compile("[+-]?[0-9]+");

  @Option(
      names = "--remove",
      paramLabel = "NAME",
      description = "A field to remove; repeat for more.")
  private List<String> remove = new ArrayList<>();

  @Option(
      names = "--increment",
      paramLabel = "NAME=N",
      description = "Add N, which may be negative, to a number; an absent field counts as 0.")
  private List<String> increments = new ArrayList<>();

  @Option(
      names = "--add-to-set",
      paramLabel = "NAME=TEXT",
      description = "Add a string to a list unless it is there; repeat for more.")
  private List<String> additions = new ArrayList<>();

  @Option(
      names = "--remove-from-set",
      paramLabel = "NAME=TEXT",
      description = "Remove a string from a list; repeat for more.")
  private List<String> removals = new ArrayList<>();

  @Option(
      names = "--field-if-absent",
      paramLabel = "NAME[:TYPE]=VALUE",
      description = "As --field, unless the field is there.")
  private List<String> defaults = new ArrayList<>();

  @Option(
      names = "--request-id",
      paramLabel = "ID",
      description = "Apply the update once, however often it is run within the dedup window.")
  private @Nullable String requestId;

  /** The whole change, for meta or a member. */
  public MetaUpdate.Builder ofMeta(ToolContext context) {
    MetaUpdate.Builder update = MetaUpdate.builder();
    update.setAll(set(context));
    remove.forEach(update::remove);
    operations().forEach(update::apply);
    requestId().ifPresent(update::key);
    return update;
  }

  /** Names of fields to remove. */
  List<String> remove() {
    return remove;
  }

  Optional<String> requestId() {
    if ("".equals(requestId)) {
      throw wrong("--request-id is empty; give 1 to 128 bytes");
    }
    return Optional.ofNullable(requestId);
  }

  /** The fields to set; refuses a change of nothing, and two changes of one field. */
  Message set(ToolContext context) {
    Message set = optionalMessage(context);
    Set<String> names = new HashSet<>(set.fields().keySet());
    operations().keySet().forEach(name -> requireFirst(names.add(name), name));
    remove.forEach(name -> requireFirst(!names.contains(name), name));
    if (names.isEmpty() && remove.isEmpty()) {
      throw wrong(
          "nothing to change: give --field, --json, --remove or an option such as --increment");
    }
    return set;
  }

  /** The changes that depend on the present values, by field name. */
  Map<String, FieldOperation> operations() {
    Map<String, FieldOperation> operations = new LinkedHashMap<>();
    BiConsumer<String, FieldOperation> add =
        (name, operation) -> requireFirst(operations.put(name, operation) == null, name);
    try {
      Message absent = FieldText.parse(defaults);
      absent
          .fields()
          .forEach(
              (name, value) ->
                  add.accept(
                      name,
                      absent
                          .getJson(name)
                          .<FieldOperation>map(FieldOperation.SetJsonIfAbsent::new)
                          .orElse(new FieldOperation.SetIfAbsent(value))));
    } catch (IllegalArgumentException e) {
      throw wrong("--field-if-absent: " + e.getMessage());
    }
    byName("--increment", increments)
        .forEach(
            (name, amounts) ->
                amounts.forEach(n -> add.accept(name, new FieldOperation.Increment(amount(n)))));
    byName("--add-to-set", additions)
        .forEach((name, texts) -> add.accept(name, new FieldOperation.AddToSet(texts)));
    byName("--remove-from-set", removals)
        .forEach((name, texts) -> add.accept(name, new FieldOperation.RemoveFromSet(texts)));
    return operations;
  }

  private Map<String, List<String>> byName(String option, List<String> pairs) {
    Map<String, List<String>> values = new LinkedHashMap<>();
    for (String pair : pairs) {
      int equals = pair.indexOf('=');
      if (equals < 1) {
        throw wrong(option + " '" + pair + "' must be name=value, for example n=1");
      }
      values
          .computeIfAbsent(pair.substring(0, equals), _ -> new ArrayList<>())
          .add(pair.substring(equals + 1));
    }
    return values;
  }

  private Value amount(String text) {
    try {
      return WHOLE_NUMBER.matcher(text).matches()
          ? Value.of(Long.parseLong(text))
          : Value.of(new BigDecimal(text).doubleValue());
    } catch (IllegalArgumentException _) {
      throw wrong("--increment needs an int64 or a finite double, got '" + text + "'");
    }
  }

  private void requireFirst(boolean isFirst, String name) {
    if (!isFirst) {
      throw wrong("field '" + name + "' is changed twice; give one change for each field");
    }
  }

  /**
   * Adds what the operations gave to the JSON of a result, and returns the lines to print instead.
   *
   * @param sentence tells of the update
   */
  static List<String> report(String sentence, Message values, boolean duplicate, ObjectNode json) {
    List<String> lines = new ArrayList<>(List.of(sentence));
    if (duplicate) {
      json.put("duplicate", true);
      lines.add("This request was applied before; nothing was written now.");
    }
    if (!values.isEmpty()) {
      ObjectNode written = ValueJson.write(values);
      json.set("values", written);
      lines.add(Json.write(written));
    }
    return lines;
  }

  @Override
  void checkNull(String field) {
    throw wrong(
        "field '" + field + "' is null; leave it out to keep it, or give --remove " + field);
  }
}
