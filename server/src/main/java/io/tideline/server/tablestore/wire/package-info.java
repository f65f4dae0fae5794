/**
 * Rows and errors as Tablestore's clients encode them. It knows nothing of stores. Start reading at
 * {@link io.tideline.server.tablestore.wire.PlainBuffer}.
 */
@NullMarked
package io.tideline.server.tablestore.wire;

import org.jspecify.annotations.NullMarked;
