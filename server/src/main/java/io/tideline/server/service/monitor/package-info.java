/** The calls of AdminService that tell how a cluster is doing. Each has a class of its own. */
@NullMarked
package io.tideline.server.service.monitor;

import org.jspecify.annotations.NullMarked;
