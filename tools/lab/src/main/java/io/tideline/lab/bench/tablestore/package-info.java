/**
 * {@code tideline bench tablestore}: measures the server's CPU for calls through the Tablestore
 * gateway, beside that for the same native calls.
 */
@NullMarked
package io.tideline.lab.bench.tablestore;

import org.jspecify.annotations.NullMarked;
