package io.tideline.server.messenger;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.tideline.proto.v1.IdentifierValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A user is an identifier field, but a token's sub, a reader and a reaction name them as text. */
public final class UserNames {
  private UserNames() {}

  /** Empty for bytes that are no text. */
  public static Optional<String> textOf(IdentifierValue user) {
    return switch (user.getKindCase()) {
      case STRING_VALUE -> Optional.of(user.getStringValue());
      case INT64_VALUE -> Optional.of(Long.toString(user.getInt64Value()));
      case BYTES_VALUE ->
          Optional.of(user.getBytesValue())
              .filter(ByteString::isValidUtf8)
              .map(ByteString::toStringUtf8);
      case KIND_NOT_SET -> Optional.empty();
    };
  }

  /** The users of each type who have this text. */
  public static List<IdentifierValue> withText(String text) {
    List<IdentifierValue> users = new ArrayList<>(3);
    users.add(IdentifierValue.newBuilder().setStringValue(text).build());
    Long number = Longs.tryParse(text);
    if (number != null && number.toString().equals(text)) {
      users.add(IdentifierValue.newBuilder().setInt64Value(number).build());
    }
    users.add(IdentifierValue.newBuilder().setBytesValue(ByteString.copyFromUtf8(text)).build());
    return users;
  }
}
