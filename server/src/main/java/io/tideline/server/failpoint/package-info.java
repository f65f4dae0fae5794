/** Places where a test may end this process as a power cut would, lower a limit, or plant a bug. */
@NullMarked
package io.tideline.server.failpoint;

import org.jspecify.annotations.NullMarked;
