package io.tideline.server.erasure;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.fields.FieldTimes;
import io.tideline.server.fields.Recalls;
import io.tideline.server.messenger.UserNames;
import io.tideline.server.text.ImportedReaction;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What a message, or its copy in an inbox, may say of erased users.
 *
 * @param losesMessages asked of erased users
 * @param isReaction whether a field is a set of those who have reacted
 */
public record EntryTraces(
    String senderField,
    Predicate<IdentifierValue> isErased,
    Predicate<IdentifierValue> losesMessages,
    Predicate<String> isReaction) {

  /** The entry without the users: recalled, without their reactions, or as it was. */
  public Entry cleaned(Entry entry) {
    Map<String, Value> fields = entry.getMessage().getFieldsMap();
    Value sender = fields.getOrDefault(senderField, Value.getDefaultInstance());
    if (InboxRows.identifierOf(sender)
        .filter(user -> isErased.test(user) && losesMessages.test(user))
        .isPresent()) {
      return Recalls.apply(entry, List.of());
    }
    Message.Builder message = entry.getMessage().toBuilder();
    fields.forEach(
        (field, value) -> {
          List<String> before = value.getStringListValue().getValuesList();
          List<String> after =
              field.equals(ImportedReaction.FIELD)
                  ? before.stream().flatMap(text -> withoutErased(text, fields).stream()).toList()
                  : before.stream()
                      .filter(name -> !isReaction.test(field) || !namesErased(name))
                      .toList();
          if (after.isEmpty() && !before.isEmpty()) {
            message.removeFields(field);
          } else if (!after.equals(before)) {
            message.putFields(
                field,
                Value.newBuilder()
                    .setStringListValue(StringList.newBuilder().addAllValues(after))
                    .build());
          }
        });
    return message.getFieldsMap().equals(fields)
        ? entry
        : FieldTimes.withFields(entry, message.build())
            .setRevision(entry.getRevision() + 1)
            .build();
  }

  /** Of a text in {@link ImportedReaction#FIELD}; empty if nobody is left. */
  private Optional<String> withoutErased(String text, Map<String, Value> fields) {
    ImportedReaction reaction = ImportedReaction.parse(text).orElse(null);
    if (reaction == null) {
      return Optional.of(text);
    }
    Set<String> known =
        Set.copyOf(
            fields
                .getOrDefault(
                    ErasedUsers.REACTION_PREFIX + reaction.emoji(), Value.getDefaultInstance())
                .getStringListValue()
                .getValuesList());
    ImportedReaction rest = reaction;
    for (String name : reaction.users(name -> known.contains(name) || namesErased(name))) {
      rest = namesErased(name) ? rest.without(name, known) : rest;
    }
    return rest.equals(reaction)
        ? Optional.of(text)
        : Optional.of(rest).filter(left -> left.count() > 0).map(ImportedReaction::text);
  }

  private boolean namesErased(String name) {
    return UserNames.withText(name).stream().anyMatch(isErased);
  }
}
