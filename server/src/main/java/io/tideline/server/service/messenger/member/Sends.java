package io.tideline.server.service.messenger.member;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.user.UserWrites;
import io.tideline.server.service.validate.Feeds;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import io.tideline.server.service.write.SingleAppend;
import io.tideline.server.service.write.TimelineWrites;
import java.time.InstantSource;
import java.util.Arrays;

/**
 * The send: a TimelineService.Append in a member's name. "The life of a send" in {@code
 * docs/architecture.md} follows it from here to the devices.
 *
 * <p>In the simple case, a backend sends "lunch?" to the conversation {@code team} as Ana. This
 * class writes "ana" into the message's sender field, and proposes an append that names her. Once
 * that is applied, the send is answered. The courier delivers it afterwards.
 *
 * <p>If Ana sends with her own token, {@link UserWrites} first checks her policy and makes her the
 * sender. Her request then takes the same way.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>The command names its sender. Apply checks membership, bans and rules by that name. A check
 *       here could not do that, because a leave may come between it and the write.
 *   <li>An end user's append is always a send, so it never avoids those checks.
 *   <li>A send is one command in the conversation's partition, and planning it has no effect. So it
 *       may be planned on the network thread, and again after a refusal.
 * </ol>
 *
 * <p>Holds no state.
 *
 * @param clock by which entries are stamped
 */
public record Sends(
    Stores stores,
    TimelineValidator validator,
    TimelineWrites writes,
    UserWrites users,
    InstantSource clock) {

  /** An account's Append. Without a sender, it is an ordinary append. */
  public Write<Reply> plan(SingleAppend append, CallContext context) {
    IdentifierValue sender = append.sender();
    return sender == null ? writes.planAppend(append, context) : planSend(append, sender, context);
  }

  /** An end user's Append. It may block. */
  public Reply sendAsUser(SingleAppend append, CallContext context) throws Exception {
    if (!(append instanceof SingleAppend.Parsed(AppendRequest request))) {
      throw new AssertionError("an end user's request was left in wire form");
    }
    return users.append(request, this::sendAllowed, context);
  }

  private Reply sendAllowed(AppendRequest own, CallContext context) throws Exception {
    assert own.getMemberMessage().hasSender() : "the policy's check has named no sender";
    return planSend(new SingleAppend.Parsed(own), own.getMemberMessage().getSender(), context)
        .run();
  }

  private Write<Reply> planSend(SingleAppend append, IdentifierValue member, CallContext context) {
    StoreDescriptor writable = writes.requireAppendable(append, context);
    StoreDescriptor store = stores.requireConversations(append.store(), context);
    byte[] sender = Identifiers.encodeField(SingleAppend.SENDER, member, stores.userField(store));
    String field = store.options().getDelivery().getSenderField();
    Command.Append message =
        append.signed(field, InboxRows.valueOf(member), validator).command(store.schema(), clock);
    Check.bytes(
        SingleAppend.SENDER,
        sender.length,
        (long) Limits.IDENTIFIER_BYTES_MAX - message.timeline().length,
        "user and conversation together must fit one identifier");
    Feeds.requireMayPost(store, message.timeline(), sender);
    Command.Append command = message.withTtl(append.ttlMillis()).withSender(sender);
    assert sender.length > 0 && Arrays.equals(command.sender(), sender) : "the sender was lost";
    return writes.planAppend(writable, command, append.route(), context);
  }
}
