/**
 * What searches ask and answer, and what indexes hold. Values only; the calls are those of {@link
 * io.tideline.client.SearchClient} and {@link io.tideline.client.StoreClient}.
 *
 * <p>Start reading at {@link io.tideline.client.search.IndexSchema}, {@link
 * io.tideline.client.search.Query} and {@link io.tideline.client.search.SearchSpec}. Nothing here
 * knows the wire. Limits are checked by the server, whose errors name them.
 */
@NullMarked
package io.tideline.client.search;

import org.jspecify.annotations.NullMarked;
