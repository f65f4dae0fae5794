package io.tideline.server.service.routing;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;

/**
 * The page tokens of one listing: a checksum, then the key with which the page begins.
 *
 * @param scope the encoded conversation or prefix
 * @param subject what is listed, for errors
 */
public record PageTokens(long storeId, ByteString scope, String subject) {

  /** An identifier, a name and two numbers. */
  private static final int START_BYTES_MAX =
      IdentifierCodec.ENCODED_BYTES_MAX + Limits.FIELD_NAME_BYTES_MAX + 2 * Long.BYTES;

  /** Of a conversation's members, by their encoded names. */
  public static PageTokens ofMembers(long storeId, ByteString conversation) {
    return new PageTokens(storeId, conversation, "this conversation's members");
  }

  /** Empty for no key. */
  public ByteString of(ByteString start) {
    byte[] checksum =
        Hashing.crc32c()
            .newHasher()
            .putLong(storeId)
            .putBytes(scope.toByteArray())
            .putBytes(start.toByteArray())
            .hash()
            .asBytes();
    return start.isEmpty() ? start : ByteString.copyFrom(checksum).concat(start);
  }

  /** Empty for no token. Refuses one of another listing. */
  public ByteString start(ByteString token) {
    ByteString start = token.substring(Math.min(Integer.BYTES, token.size()));
    if (start.size() > START_BYTES_MAX || !token.equals(of(start))) {
      throw Check.refuse(
          ERROR_REASON_INVALID_TOKEN,
          FieldPath.of("page_token"),
          token.size() + " bytes",
          "a next_page_token of this list",
          "of " + token.size() + " bytes is not from a list of " + subject + "; begin without one");
    }
    return start;
  }
}
