package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.validate.Identifiers;
import org.jspecify.annotations.Nullable;

/**
 * A timeline that a request selects.
 *
 * @param key its encoded identifier
 * @param named null unless the request has named it
 * @param membership the encoded fields to return of its membership record; null for none
 */
record Candidate(
    byte[] key, @Nullable TimelineId named, Sight sight, @Nullable ByteString membership) {

  TimelineId timeline() {
    return named != null ? named : Identifiers.decode(key);
  }

  /** About what it adds to a reply. */
  int size() {
    return key.length + (membership == null ? 0 : membership.size());
  }
}
