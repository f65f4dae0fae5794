/** The Tablestore gateway, called by the unmodified SDK. */
@NullMarked
package io.tideline.it.tablestore;

import org.jspecify.annotations.NullMarked;
