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
