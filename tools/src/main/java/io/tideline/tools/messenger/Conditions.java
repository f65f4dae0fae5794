package io.tideline.tools.messenger;

import io.tideline.client.Filter;
import io.tideline.client.Message;
import io.tideline.tools.data.FieldText;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Filters as they are typed: fields that must have a value, and fields that must not have one. */
final class Conditions {
  static final String LABEL = "NAME[:TYPE]=VALUE";

  private Conditions() {}

  /** Empty if none was typed. */
  static Optional<Filter> of(List<String> wanted, List<String> unwanted) {
    Filter[] all =
        Stream.concat(
                wanted.stream().map(Conditions::equal),
                unwanted.stream().map(Conditions::equal).map(Filter::not))
            .toArray(Filter[]::new);
    return all.length == 0 ? Optional.empty() : Optional.of(Filter.and(all));
  }

  private static Filter equal(String text) {
    Message parsed = FieldText.parse(List.of(text));
    var field = parsed.fields().entrySet().iterator().next();
    return parsed
        .getJson(field.getKey())
        .map(json -> Filter.equalJson(field.getKey(), json))
        .orElseGet(() -> Filter.equal(field.getKey(), field.getValue()));
  }
}
