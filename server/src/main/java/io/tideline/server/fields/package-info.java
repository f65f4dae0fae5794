/**
 * What the operations of an update make of a message or of meta: counters, sets and defaults.
 *
 * <p>Partitions apply them in their log, so every result and limit here is part of the log's
 * format. The package knows nothing of requests or storage.
 *
 * <p>Start reading at {@link io.tideline.server.fields.FieldOperations}.
 */
@NullMarked
package io.tideline.server.fields;

import org.jspecify.annotations.NullMarked;
