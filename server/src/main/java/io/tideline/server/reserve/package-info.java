/**
 * Which writes may use the reserve of a full disk. It knows commands, but no replica and no disk.
 */
@NullMarked
package io.tideline.server.reserve;

import org.jspecify.annotations.NullMarked;
