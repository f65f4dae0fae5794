/**
 * The calls of the messenger. Read its parts in this order:
 *
 * <ol>
 *   <li><b>Records.</b> {@link io.tideline.server.messenger.Sight} says which ids a member sees.
 *       {@link io.tideline.server.command.delivery} has what is stored beside a conversation, an
 *       inbox and a membership.
 *   <li><b>Apply.</b> {@code command.Conversations} is all that the commands on timelines know of
 *       the messenger. {@code ConversationWrites} and {@code Deliveries} apply its own commands.
 *   <li><b>Courier.</b> {@link io.tideline.server.courier} delivers what apply has recorded as due.
 *       {@link io.tideline.server.service.repair} mends it after a restore.
 *   <li><b>Calls.</b> {@code member} changes and lists members, and {@code backlog} waits for the
 *       courier. {@code person} and {@code device} serve one user, and {@code erase} removes a user
 *       or a conversation. {@link io.tideline.server.service.read.MemberReader} decides what any
 *       read shows to a member.
 * </ol>
 *
 * <p>The test resource {@code messenger-users.txt} lists the other classes that use these parts.
 */
@NullMarked
package io.tideline.server.service.messenger;

import org.jspecify.annotations.NullMarked;
