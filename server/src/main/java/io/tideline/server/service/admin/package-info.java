/**
 * Serves the calls that manage stores, accounts, nodes and partitions. This package serves no
 * entries, and is the only part of {@code service} that changes the cluster's metadata.
 *
 * <p>Start reading at {@link io.tideline.server.service.admin.StoreCalls}, then {@link
 * io.tideline.server.service.admin.AdminCalls}.
 *
 * <h2>Changing and creating stores</h2>
 *
 * <p>Each partition keeps its store's options in its own state, and changes them through its own
 * log. {@code AlterStore} raises their revision in the catalog, updates every partition, and only
 * then answers. The higher revision always wins, so old options cannot return.
 *
 * <p>{@code DescribeStore} and {@code ListStores} check with the catalog's leader, so they show
 * every acknowledged change. Other calls use the local catalog, and ask only if a store is missing.
 * A new store is therefore found at once, but a dropped one may be served for a moment longer.
 * Clients that look for leaders pass {@code self_only}, so that thousands of them put no load on
 * the catalog's leader after a split.
 */
@NullMarked
package io.tideline.server.service.admin;

import org.jspecify.annotations.NullMarked;
