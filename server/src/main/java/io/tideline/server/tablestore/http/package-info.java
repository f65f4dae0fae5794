/** Tablestore's HTTP: headers, signatures and compression. It knows no action's meaning. */
@NullMarked
package io.tideline.server.tablestore.http;

import org.jspecify.annotations.NullMarked;
