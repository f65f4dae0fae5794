/**
 * What a node needs to serve its console, apart from HTTP itself: the files, what browsers may do
 * with them, and who is signed in. The pages are among the resources, in {@code console/}.
 */
@NullMarked
package io.tideline.server.console;

import org.jspecify.annotations.NullMarked;
