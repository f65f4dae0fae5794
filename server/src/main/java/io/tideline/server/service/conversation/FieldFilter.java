package io.tideline.server.service.conversation;

import io.tideline.proto.v1.Filter;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.WireFields;
import io.tideline.server.service.read.FilterEvaluator;
import java.io.IOException;

/** A valid filter for encoded messages. It parses only the fields that it names. */
record FieldFilter(Filter filter, FieldSelection fields) {

  static FieldFilter of(Filter filter) {
    return new FieldFilter(filter, FieldSelection.of(filter));
  }

  boolean matches(WireFields message, FieldParser parser, Pace pace)
      throws IOException, InterruptedException {
    return FilterEvaluator.matches(filter, parser.parse(message, fields, pace), pace);
  }
}
