/** What the handler of an action gets and is. It knows nothing of HTTP. */
@NullMarked
package io.tideline.server.tablestore.call;

import org.jspecify.annotations.NullMarked;
