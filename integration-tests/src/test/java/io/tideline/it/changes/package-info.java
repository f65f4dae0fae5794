/** The change stream of real nodes under faults. Start at {@code ChangeStreamIT}. */
@NullMarked
package io.tideline.it.changes;

import org.jspecify.annotations.NullMarked;
