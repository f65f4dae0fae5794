/**
 * Reads the exports of other programs as chat messages.
 *
 * <p>Talks to no node and sorts nothing. Each format has one {@link
 * io.tideline.tools.formats.ExportReader}. Start reading at {@link
 * io.tideline.tools.formats.Exports}.
 *
 * <h2>Members and titles</h2>
 *
 * <ul>
 *   <li><b>{@code slack}.</b> Members come from: lists, else events and senders. The meta's {@code
 *       name}: the conversation.
 *   <li><b>{@code mattermost}.</b> Members come from: lists, else events and senders. The meta's
 *       {@code name}: the channel's display name.
 *   <li><b>{@code telegram}, {@code discord}.</b> Members come from: events and senders. The meta's
 *       {@code name}: the chat's title.
 *   <li><b>{@code rocketchat}, {@code openim}.</b> Members come from: events and senders. The
 *       meta's {@code name}: the title, if an event has it.
 *   <li><b>{@code whatsapp}.</b> Members come from: events in seven languages, and senders. The
 *       meta's {@code name}: the conversation.
 *   <li><b>Others.</b> Members come from: senders. The meta's {@code name}: {@code
 *       conversation_name}, else the conversation.
 * </ul>
 *
 * <h2>Conversations with a model</h2>
 *
 * <p>If a conversation with a model has no {@code id}, the checksum in its name covers the system
 * prompt, the first question and the first answer. So it keeps its name when it grows.
 */
@NullMarked
package io.tideline.tools.formats;

import org.jspecify.annotations.NullMarked;
