/**
 * Who calls, and whether he may.
 *
 * <p>This package knows a call's headers, its connection's attributes and the accounts of the
 * catalog. It serves no method and knows nothing of partitions. Start reading at {@link
 * io.tideline.server.access.MethodRule}.
 */
@NullMarked
package io.tideline.server.access;

import org.jspecify.annotations.NullMarked;
