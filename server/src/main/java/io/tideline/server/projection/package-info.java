/** Reduces entries and meta to the fields that a read or a search has asked for. */
@NullMarked
package io.tideline.server.projection;

import org.jspecify.annotations.NullMarked;
