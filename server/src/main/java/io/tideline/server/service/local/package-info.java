/** The public API for adapters inside the node: typed calls without a socket. */
@NullMarked
package io.tideline.server.service.local;

import org.jspecify.annotations.NullMarked;
