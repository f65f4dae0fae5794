/**
 * A gateway that speaks the protocol of Alibaba Cloud's Tablestore. Start with {@code Gateway}.
 *
 * <p>The gateway has a port of its own. Its calls pass the usual checks of permissions, limits and
 * memory, without a socket. A table is a store, and its definition is one of that store's
 * annotations: named bytes that the catalog keeps and does not read. {@code AlterStore} changes
 * them with a compare-and-set. What the gateway needs of the node is a general feature of the API,
 * so no other package knows Tablestore.
 *
 * <h2>What a row is</h2>
 *
 * <ul>
 *   <li><b>With an auto-increment column:</b> an entry of a MONOTONIC store
 *   <li><b>With a compound key ending in an integer, if that is {@code sequence_id}, rows expire,
 *       or a {@code TimelineStore} of Java 5.13+ made it:</b> an entry of a MANUAL store
 *   <li><b>Any other:</b> a timeline's meta
 * </ul>
 */
@NullMarked
package io.tideline.server.tablestore;

import org.jspecify.annotations.NullMarked;
