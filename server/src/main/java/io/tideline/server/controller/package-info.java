/**
 * The workflows that change the cluster: they create and drop stores, split, merge and move
 * partitions, and add and remove nodes.
 *
 * <p>A workflow records its steps through the catalog's log. It must not know the classes that
 * start it, nor the handlers of calls. Start reading at {@link
 * io.tideline.server.controller.Controller} for what callers ask for, and at {@link
 * io.tideline.server.controller.ControlLoop} for what a node does by itself.
 *
 * <p>If a node stops before the replicas split, the catalog's leader resumes the plan after ten
 * seconds. A node that crashes in the split, or misses it, splits when it returns, so the old
 * partition is kept until then. If its replicas were replaced meanwhile, it copies the successors
 * instead.
 *
 * <h2>Renewals</h2>
 *
 * <p>The catalog knows the id of each node's disk. When a node reports a new disk, one catalog
 * entry raises the incarnation of each of its replicas. {@code CopyRenewals} gives each the old
 * incarnation's vote, in one membership change. This is safe because each name is used on only one
 * disk, and only the group's log can give a name a vote. If the new disk is lost too, the
 * incarnation rises again.
 *
 * <p>A notice of a new disk names the disk that it replaces, so a delayed or duplicated notice has
 * no effect. A replica that opens the partition for the first time counts the lost incarnation as
 * the voter, so two empty replicas cannot elect each other. A dropped store's partitions run only
 * during a renewal.
 *
 * <h2>A member that lost its disk</h2>
 *
 * <p>A member that returns with an empty disk has forgotten its vote, its term and its entries.
 * Tideline has two safe ways back.
 *
 * <p>A replica of a partition with three or more returns as a new member, because the others can
 * change the membership. It rejoins if there are only two, or if a creation, split, merge or move
 * has fixed the members' names. So does a replica of the catalog, which assigns those names.
 *
 * <p>Until a replica votes again, it counts as down.
 *
 * <p>Both ways require that the member knows what it lost, which it does not if its disk was rolled
 * back.
 *
 * <h3>A new member</h3>
 *
 * <p>A member's name consists of its node's id and an <em>incarnation</em> number.
 *
 * <p>On a new disk the incarnation rises, so to Raft the old member is down for good. The new one
 * catches up as a learner, and then takes over the vote. {@code operator list} shows these renewals
 * with names such as {@code renew-7-node-2}.
 *
 * <h3>Rejoining</h3>
 *
 * <p>A rejoining member keeps its name, and catches up without voting; {@code Rejoin} explains why
 * that is safe. The catalog's group begins this way, which is why <b>the first start of a cluster
 * needs all its members</b>.
 *
 * <h2>Finalize</h2>
 *
 * <p>Finalize asks every member which version it supports, and then records the version in the
 * catalog. The same change raises the revision of each store's options. So the version reaches each
 * partition as an entry of its own log, and all replicas change their rules at the same index.
 * Splits and merges inherit it with the options.
 *
 * <p>A node that has applied the change raises the number in its {@code IDENTITY} file, so an older
 * program refuses the directory. Members dismiss a node that starts or joins with an older program.
 *
 * <p>Below {@code ClusterVersion.FLOOR} the version rises without an operator, as {@code
 * VersionActivation} says. Until then nodes serve only administration. Delivery, repairs, erasures
 * and backups wait too.
 *
 * <h2>What splits and merges keep</h2>
 *
 * <p>Each part keeps all receipts of idempotency keys until the dedup window has passed, so a split
 * does not shrink them. A partition therefore splits by size only if its other data exceeds half of
 * {@code partition.split_bytes}.
 *
 * <p>A merge preserves what a split does, except that retention counts start again. Idempotency
 * keys are remembered as far back as both partitions remember them. A partition whose time is ahead
 * after a clock error is not merged until real time catches up, or its neighbour's entries would
 * expire early.
 *
 * <p>In the gateway's auto-increment tables, the cluster splits only between values of the first
 * key column. A split with {@code --at} can divide such a value. Its parts then give ids
 * independently, and may give the same.
 *
 * <h2>Automatic merging</h2>
 *
 * <p>With {@code partition.merge_after_ms}, neighbours are merged, smallest first, when all of the
 * following held for that long:
 *
 * <ul>
 *   <li>together they have under a tenth of {@code partition.split_load} and under an eighth of
 *       {@code partition.split_bytes};
 *   <li>both came from splits or merges, so a store keeps its initial boundaries;
 *   <li>their replicas are on the same nodes;
 *   <li>balancing is on.
 * </ul>
 */
@NullMarked
package io.tideline.server.controller;

import org.jspecify.annotations.NullMarked;
