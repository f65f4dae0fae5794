package io.tideline.server.service.delivery;

import io.tideline.proto.v1.DeliveryStep;
import io.tideline.proto.v1.Entry;
import org.jspecify.annotations.Nullable;

/**
 * What is known of the message in its conversation.
 *
 * @param entry without its fields; null if it cannot be read
 */
record Original(DeliveryStep step, @Nullable Entry entry) {

  long id() {
    return step.getSequenceId();
  }
}
