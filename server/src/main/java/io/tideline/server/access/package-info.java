/**
 * Who calls, and whether he may.
 *
 * <p>This package knows a call's headers, its connection's attributes and the accounts of the
 * catalog. It serves no method and knows nothing of partitions.
 *
 * <p>A call is checked three times. When its headers arrive, {@link
 * io.tideline.server.access.Doorkeeper} finds its caller and applies the {@link
 * io.tideline.server.access.MethodRule}. When its request is there, its {@link
 * io.tideline.server.access.Permit} checks the store that it names. And wherever the name of a
 * store is looked up for it, the permit is asked again. Start reading at the doorkeeper.
 *
 * <p>An end user has no account but a signed {@link io.tideline.server.access.UserToken}, and gets
 * a {@link io.tideline.server.access.UserPermit}.
 *
 * <h2>Limits of end users</h2>
 *
 * <p>Expensive work counts as extra calls: one per 4 MiB that a filter or projection examines, and
 * one per ten timelines that the user has left and that need their own read. A search counts as
 * three calls, and one more per four partitions and per 128 bytes of its query. A running call
 * finishes, and the next one waits. Work forwarded to another node is not charged.
 *
 * <ul>
 *   <li><b>Unfinished calls: the burst plus the tail limit:</b> RATE_LIMITED
 *   <li><b>256 KiB per request; 2 MiB with a device's position:</b> TOO_LARGE
 *   <li><b>10 seconds to send it by gRPC, 40 by HTTP:</b> DEADLINE_EXCEEDED
 *   <li><b>3 MiB of partly received requests:</b> IN_FLIGHT_BYTES
 *   <li><b>4 MiB of unread replies, plus one reply:</b> IN_FLIGHT_BYTES
 *   <li><b>Each timeline once per tail:</b> OUT_OF_RANGE
 *   <li><b>512 KiB of unread errors per gRPC connection:</b> the connection closes
 * </ul>
 *
 * <p>A connection that has sent a bad signature gets further checks only while its address sends
 * fewer than 20 bad ones per second, and all addresses fewer than 200. Tokens that the node has
 * verified before are unaffected.
 *
 * <h2>Calls that need more than one permission</h2>
 *
 * <ul>
 *   <li>Update and UpdateMeta return new values only to a caller who may also read the store. With
 *       a {@code mode}, they refuse other callers who ask for values, and deleting needs {@code
 *       edit}.
 *   <li>FanOut needs the permission on both stores, as does a search scoped by another store's
 *       metadata.
 *   <li>ListStores shows only stores that the caller may describe, and ListHotTimelines only those
 *       that they may read. GetHeatMap names a hot timeline only to those who may read its store.
 * </ul>
 */
@NullMarked
package io.tideline.server.access;

import org.jspecify.annotations.NullMarked;
