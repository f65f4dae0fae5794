/**
 * JSON values in messages and meta. {@link io.tideline.server.json.JsonValues} has their two forms,
 * and {@link io.tideline.server.json.JsonPath} finds what a name with dots means in them. {@link
 * io.tideline.server.json.JsonPlaces} does so for updates. Knows nothing of calls, filters or
 * indexes.
 */
@NullMarked
package io.tideline.server.json;

import org.jspecify.annotations.NullMarked;
