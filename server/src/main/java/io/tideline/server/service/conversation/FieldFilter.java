package io.tideline.server.service.conversation;

import io.tideline.proto.v1.Filter;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.fields.FilterEvaluator;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.read.FieldSelection;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A valid filter for encoded messages. It parses only the fields that it names.
 *
 * @param equality null unless the filter has that form, which mostly needs no parsing at all
 */
public record FieldFilter(Filter filter, FieldSelection fields, @Nullable WireEquality equality) {

  public static FieldFilter of(Filter filter) {
    return new FieldFilter(filter, FieldSelection.of(filter), WireEquality.of(filter));
  }

  public boolean matches(WireFields message, FieldParser parser, Pace pace)
      throws IOException, InterruptedException {
    if (equality != null) {
      WireFields value = fields.firstValue(message);
      if (equality.decides(value)) {
        return equality.matches(value);
      }
    }
    return FilterEvaluator.matches(filter, parser.parse(message, fields, pace), pace);
  }
}
