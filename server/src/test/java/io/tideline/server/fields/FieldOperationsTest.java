package io.tideline.server.fields;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each operation on each kind of field. These are the rules without paths. An empty column is an
 * absent field.
 */
final class FieldOperationsTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          bool_value: true | set { int64_value: 1 } | int64_value: 1
          bool_value: true | remove: true |
          | remove: true |
          | set_if_absent { int64_value: 1 } | int64_value: 1
          bool_value: false | set_if_absent { int64_value: 1 } | bool_value: false
          | increment { int64_value: -2 } | int64_value: -2
          | increment { double_value: 0.5 } | double_value: 0.5
          int64_value: 9223372036854775806 | increment { int64_value: 1 } | int64_value: 9223372036854775807
          double_value: 0.5 | increment { int64_value: 1 } | double_value: 1.5
          double_value: 0.5 | increment { double_value: -1 } | double_value: -0.5
          | add_to_set { values: ["b", "a", "b"] } | string_list_value { values: ["b", "a"] }
          string_list_value { values: ["b", "b"] } | add_to_set { values: ["b", ""] } | string_list_value { values: ["b", "b", ""] }
          string_list_value { values: ["b", "a", "b"] } | remove_from_set { values: ["b", "c"] } | string_list_value { values: "a" }
          string_list_value { values: "a" } | remove_from_set { values: "a" } | string_list_value { }
          | remove_from_set { values: "a" } |
          """)
  void gives(@Nullable String present, String operation, @Nullable String expected)
      throws Exception {
    assertThat(apply(present, operation)).isEqualTo(fields(expected));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          int64_value: 9223372036854775807 | increment { int64_value: 1 } | OUT_OF_RANGE | 1
          int64_value: -9223372036854775808 | increment { int64_value: -1 } | OUT_OF_RANGE | -1
          double_value: 1e308 | increment { double_value: 1e308 } | OUT_OF_RANGE | 1.0E308
          int64_value: 1 | increment { double_value: 1 } | FIELD_TYPE | int64
          string_value: "1" | increment { int64_value: 1 } | FIELD_TYPE | string
          string_value: "1" is_json: true | increment { int64_value: 1 } | FIELD_TYPE | JSON
          string_value: "[]" is_json: true | add_to_set { values: "a" } | FIELD_TYPE | JSON
          string_value: "a" | remove_from_set { values: "a" } | FIELD_TYPE | string
          """)
  void refuses(String present, String operation, String reason, String value) {
    assertThatThrownBy(() -> apply(present, operation))
        .isInstanceOfSatisfying(
            FieldOperations.Refused.class,
            refused -> {
              assertThat(refused.refusal().getReason().name()).isEqualTo("ERROR_REASON_" + reason);
              assertThat(refused.refusal().getFieldName()).isEqualTo("f");
              assertThat(refused.refusal().getValue()).isEqualTo(value);
            });
  }

  private static Message apply(@Nullable String present, String operation) throws Exception {
    return FieldOperations.apply(
        fields(present),
        FieldUpdate.newBuilder()
            .putOperations("f", TextFormat.parse(operation, FieldOperation.class))
            .setBytesMax(1_000)
            .build());
  }

  private static Message fields(@Nullable String value) throws Exception {
    Message.Builder fields =
        Message.newBuilder().putFields("other", Value.newBuilder().setBoolValue(true).build());
    if (value != null) {
      fields.putFields("f", TextFormat.parse(value, Value.class));
    }
    return fields.build();
  }
}
