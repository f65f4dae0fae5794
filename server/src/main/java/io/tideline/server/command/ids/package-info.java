/** How a partition gives ids that are times, and where a split keeps them rising. */
@NullMarked
package io.tideline.server.command.ids;

import org.jspecify.annotations.NullMarked;
