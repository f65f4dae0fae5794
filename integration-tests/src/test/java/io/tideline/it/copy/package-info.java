/** Stores are copied between clusters by the command line, and compared by public reads. */
@NullMarked
package io.tideline.it.copy;

import org.jspecify.annotations.NullMarked;
