/**
 * The rules of what a user sees of a conversation. History, sync, lists, counts, search and end
 * users' reads all ask {@link io.tideline.server.messenger.Sight}. It reads no storage.
 */
@NullMarked
package io.tideline.server.messenger;

import org.jspecify.annotations.NullMarked;
