package io.tideline.server.model;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.model.Node.Answer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the operations of one update make of a message or of meta, by the contract. */
final class ModelUpdate {

  private final Map<String, FieldOperation> operations;
  private final Map<String, Value> fields;
  private boolean wrongType;

  ModelUpdate(Message present, Map<String, FieldOperation> operations) {
    this.operations = new TreeMap<>(operations);
    this.fields = new TreeMap<>(present.getFieldsMap());
    this.operations.forEach(this::apply);
  }

  /** States sets and removals as {@code set_fields} and {@code remove_fields} do. */
  static void assign(
      Map<String, FieldOperation> assignments,
      BiConsumer<String, Value> set,
      Consumer<String> remove) {
    assignments.forEach(
        (name, operation) -> {
          if (operation.hasSet()) {
            set.accept(name, operation.getSet());
          } else {
            remove.accept(name);
          }
        });
  }

  /** Whether the update must be refused; if so, checks that it was. */
  boolean isRefused(Answer<?> answer) {
    if (wrongType || fields.isEmpty()) {
      answer.refused(wrongType ? ERROR_REASON_FIELD_TYPE : ERROR_REASON_REQUIRED);
      return true;
    }
    return false;
  }

  Message fields() {
    return Message.newBuilder().putAllFields(fields).build();
  }

  /** The values that the reply has. */
  Message values() {
    Message.Builder values = Message.newBuilder();
    operations.forEach(
        (name, operation) -> {
          if (!operation.hasSet() && !operation.hasRemove()) {
            Stream.concat(
                    Stream.ofNullable(fields.get(name)),
                    JsonValues.inside(fields, name).stream().map(JsonValues::plain))
                .findFirst()
                .ifPresent(value -> values.putFields(name, value));
          }
        });
    return values.build();
  }

  private void apply(String name, FieldOperation operation) {
    JsonNode root = JsonValues.root(fields, name);
    boolean flat = root == null || fields.containsKey(name);
    if (flat) {
      fields.compute(name, (_, present) -> changed(present, operation));
    }
    if (root == null || (flat && JsonValues.inside(fields, name).isEmpty())) {
      return;
    }
    boolean creates = !operation.hasRemove() && !operation.hasRemoveFromSet();
    List<String> steps = JsonValues.steps(name);
    List<ObjectNode> parents = objects(root).toList();
    for (String step : steps.subList(1, steps.size() - 1)) {
      parents = parents.stream().flatMap(parent -> enter(parent, step, creates)).toList();
    }
    wrongType |= creates && parents.isEmpty();
    parents.forEach(parent -> changeMember(parent, steps.getLast(), operation));
    fields.put(steps.getFirst(), JsonValues.json(root.toString()));
  }

  private static Stream<ObjectNode> enter(ObjectNode parent, String step, boolean creates) {
    return objects(
        creates && !parent.hasNonNull(step) ? parent.putObject(step) : parent.path(step));
  }

  private static Stream<ObjectNode> objects(JsonNode tree) {
    return JsonValues.elements(tree).filter(JsonNode::isObject).map(ObjectNode.class::cast);
  }

  private void changeMember(ObjectNode parent, String name, FieldOperation operation) {
    boolean present = operation.hasSetIfAbsent() ? parent.has(name) : parent.hasNonNull(name);
    Value value = changed(present ? JsonValues.plain(parent.get(name)) : null, operation);
    if (value != null) {
      parent.set(name, JsonValues.tree(value));
    } else if (operation.hasRemove()) {
      parent.remove(name);
    }
  }

  private @Nullable Value changed(@Nullable Value present, FieldOperation operation) {
    return switch (operation.getOperationCase()) {
      case SET -> operation.getSet();
      case REMOVE -> null;
      case SET_IF_ABSENT -> present == null ? operation.getSetIfAbsent() : present;
      case INCREMENT ->
          present == null ? operation.getIncrement() : sum(present, operation.getIncrement());
      case ADD_TO_SET -> {
        Stream<String> added = operation.getAddToSet().getValuesList().stream();
        yield JsonValues.list(
            present == null ? added : Stream.concat(strings(present), added).distinct());
      }
      case REMOVE_FROM_SET -> {
        List<String> removed = operation.getRemoveFromSet().getValuesList();
        yield present == null
            ? null
            : JsonValues.list(strings(present).filter(one -> !removed.contains(one)));
      }
      case OPERATION_NOT_SET -> throw new IllegalArgumentException("an empty operation");
    };
  }

  private Value sum(Value present, Value amount) {
    wrongType |= !present.hasInt64Value() && !present.hasDoubleValue();
    long whole = present.getInt64Value() + amount.getInt64Value();
    double sum = (double) whole + present.getDoubleValue() + amount.getDoubleValue();
    return present.hasInt64Value() && amount.hasInt64Value()
        ? Value.newBuilder().setInt64Value(whole).build()
        : Value.newBuilder().setDoubleValue(sum).build();
  }

  private Stream<String> strings(Value set) {
    wrongType |= !set.hasStringListValue();
    return set.getStringListValue().getValuesList().stream();
  }
}
