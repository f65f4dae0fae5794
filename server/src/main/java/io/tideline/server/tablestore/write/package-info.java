/**
 * PutRow, UpdateRow, DeleteRow and BatchWriteRow.
 *
 * <p>A row whose id the store gives is an append. Every other write is an update with a mode. Each
 * has a message key or a request id from the call's idempotency key, so the client and the gateway
 * may both repeat it. Start reading at {@link io.tideline.server.tablestore.write.WriteActions}.
 */
@NullMarked
package io.tideline.server.tablestore.write;

import org.jspecify.annotations.NullMarked;
