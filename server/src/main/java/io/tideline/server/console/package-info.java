/**
 * The console's files, and what browsers may do with them. It knows nothing of HTTP's server. The
 * pages are among the resources, in {@code console/}.
 */
@NullMarked
package io.tideline.server.console;

import org.jspecify.annotations.NullMarked;
