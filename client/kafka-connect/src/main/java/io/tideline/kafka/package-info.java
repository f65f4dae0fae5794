/**
 * A Kafka Connect source on a store's change stream. It uses only the client's public calls. Start
 * at {@link io.tideline.kafka.TidelineSourceTask}.
 */
@NullMarked
package io.tideline.kafka;

import org.jspecify.annotations.NullMarked;
