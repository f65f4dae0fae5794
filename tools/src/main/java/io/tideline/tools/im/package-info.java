/**
 * A small instant messenger on the Java client, and {@code tideline im}, a chat in the terminal and
 * in the browser. The messenger is an example of how an application stores conversations, members,
 * inboxes and cursors.
 *
 * <p>Start reading at {@link io.tideline.tools.im.Im} (what an application server does) and {@link
 * io.tideline.tools.im.ImReader} (what a user's own token allows), then {@link
 * io.tideline.tools.im.ImDevice} (how a device synchronises). {@code ImServer} is the application
 * server of the page {@code chat.html}. {@code ImStores} describes the stores. The messenger calls
 * nodes only through the client.
 */
@NullMarked
package io.tideline.tools.im;

import org.jspecify.annotations.NullMarked;
