package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;

import com.google.common.base.Ascii;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.tideline.manager.AccessImage;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Issuer;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.Policy;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.UserAction;
import io.tideline.proto.v1.UserLimits;
import io.tideline.proto.v1.UserTimelines;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The permit of a call by an end user. It knows methods and stores; which timelines and ids of a
 * store are his is for those who serve the call to find out, by the {@link #ruleOn rule}.
 *
 * <p>It refuses also while the node only observes: no application of an open cluster has such a
 * token, and a device must never be shown more than is its user's.
 */
public final class UserPermit implements Permit {
  /** Of the timelines in a line of the audit log: a thousand short names. */
  private static final int AUDITED_CHARS_MAX = 16 << 10;

  /** So many of them count as one more call, for they take the disk that its line does. */
  private static final int AUDITED_CHARS_PER_CALL = 256;

  /**
   * So much work counts as one more call: that of the largest reply, some 16 ms. At 20 calls a
   * second a user then has about a third of a processor.
   */
  private static final long WORK_BYTES_PER_CALL = 4 << 20;

  /** Smaller replies hold no more than any call does. */
  private static final int SMALL_REPLY_BYTES_MAX = 4 << 10;

  private final Doorkeeper door;
  private final MethodRule method;
  private final EndUser user;
  private final String address;
  private final UserUsage.Held held;
  private final AtomicLong workBytes = new AtomicLong();

  /** As they were when the token was looked at last. */
  private volatile UserLimits limits = UserLimits.getDefaultInstance();

  /** The accounts by which the token counted when the request had arrived, and its issuer then. */
  private record Accepted(AccessImage accounts, Issuer issuer) {}

  /** Null before that, and for a tail, which outlasts tokens. */
  private volatile @Nullable Accepted accepted;

  /** Whether the audit log has counted a refusal of the call. */
  private volatile boolean isRefused;

  private volatile boolean hasWritten;

  /** Of a call about content, until it has a line or is answered. */
  private volatile @Nullable Message unaudited;

  /** Null unless the call is audited and not answered yet. Guarded by this. */
  private AuditLog.@Nullable Begun audited;

  UserPermit(Doorkeeper door, MethodRule method, EndUser user, String address) {
    this.door = door;
    this.method = method;
    this.user = user;
    this.address = address;
    this.held = user.usage().new Held();
  }

  /** Requires all that can be known before the request has arrived. */
  void admit() {
    user.usage().takeCall(issuer().getLimits());
    if (!method.isForUsers()) {
      throw notForUsers();
    }
    held.begin(limits);
  }

  /** So much more memory holds the request, which is not whole yet; refuses if he has too much. */
  public void arrives(long bytes) {
    held.arrive(bytes);
  }

  /** The call's stream is closed, however that came. Must follow each call that was admitted. */
  public void ended() {
    held.end();
  }

  /** The {@code sub} of his token. */
  public String sub() {
    return user.token().user();
  }

  /** What he may read of a store at this moment; refuses if that is nothing. */
  public PolicyRule ruleOn(String store) {
    PolicyRule rule = find(store);
    if (rule == null) {
      throw deny(
          store, "a rule", "neither the issuer's policy nor the token gives the user this store");
    }
    if (!method.userActions().isEmpty()) {
      requireAny(method.userActions(), rule);
    } else if (method.need() == Need.NEED_APPEND && !rule.getCommitCursors()) {
      throw deny(store, "commit_cursors", "the issuer's policy lets users move no cursors here");
    }
    return rule;
  }

  /** Refuses unless the user's rule for a store has this action. */
  public void require(UserAction action, String store) {
    requireAny(List.of(action), ruleOn(store));
  }

  private void requireAny(List<UserAction> actions, PolicyRule rule) {
    if (Collections.disjoint(actions, rule.getActionsList())) {
      String names =
          actions.stream()
              .map(action -> Ascii.toLowerCase(action.name().replace("USER_ACTION_", "")))
              .collect(Collectors.joining(" or "));
      throw deny(
          rule.getStore(),
          "the action " + names,
          "the issuer's policy lacks the action "
              + names
              + ", so only the application's server may");
    }
  }

  /** Counts the call as a write, or refuses it. A call that is handled again counts once. */
  public void takeWrite(String store) {
    if (!hasWritten) {
      user.usage().takeWrite(ruleOn(store));
      hasWritten = true;
    }
  }

  /** Whether the policy gives the user their own timelines of a store. */
  public boolean readsOwnIn(String store) {
    PolicyRule rule = find(store);
    return rule != null && rule.getTimelines() == UserTimelines.USER_TIMELINES_OWN;
  }

  private @Nullable PolicyRule find(String store) {
    Policy policy = issuer().getPolicy();
    List<String> only = user.token().only();
    if (only == null || only.contains(store)) {
      for (int i = 0; i < policy.getRulesCount(); i++) {
        if (policy.getRules(i).getStore().equals(store)) {
          return policy.getRules(i);
        }
      }
    }
    return null;
  }

  /** A call that was accepted looks at the clock no more, but at each change of the accounts. */
  @SuppressWarnings("ReferenceEquality")
  private Issuer issuer() {
    AccessImage accounts = door.accounts();
    Accepted known = accepted;
    return known != null && known.accounts() == accounts ? known.issuer() : issuerBy(accounts);
  }

  private Issuer issuerBy(AccessImage accounts) {
    try {
      Issuer issuer = user.requireValid(accounts, door.nowMillis(), method.isTail());
      limits = issuer.getLimits();
      return issuer;
    } catch (AccessRefusal refusal) {
      throw counted(refusal);
    }
  }

  /** The call has caused the work of one more. */
  public void chargeCall() {
    user.usage().chargeCalls(issuer().getLimits(), 1);
  }

  /**
   * The call has looked at so many more bytes, or done what takes as long. Never refuses: his next
   * call waits for longer. Any thread.
   */
  public void chargeWork(long bytes) {
    long all = workBytes.addAndGet(bytes);
    long calls = all / WORK_BYTES_PER_CALL - (all - bytes) / WORK_BYTES_PER_CALL;
    if (calls > 0) {
      user.usage().chargeCalls(limits, Math.toIntExact(calls));
    }
  }

  /** The refusal of the whole method, counted; to be thrown. */
  public AccessRefusal notForUsers() {
    return deny("", "an account", "it is not for end users, but for the application's server");
  }

  /**
   * A refusal, counted; to be thrown.
   *
   * @param lacks in a few words, which name no timeline
   */
  public AccessRefusal deny(String store, String lacks, String why) {
    String shown = CheckedPermit.shorten(store);
    return counted(
        new AccessRefusal(
            ERROR_REASON_PERMISSION_DENIED,
            method.name()
                + (store.isEmpty() ? "" : " on store \"" + shown + "\"")
                + " is refused to "
                + user.name()
                + ": "
                + why
                + "; nothing was done",
            shown,
            lacks,
            0));
  }

  private AccessRefusal counted(AccessRefusal refusal) {
    isRefused = true;
    door.refused(
        new Offences.Kind(user.name(), address, refusal.limit(), refusal.store()),
        method.name(),
        refusal);
    return refusal;
  }

  @Override
  public String callerName() {
    return user.name();
  }

  /** Else two users could take all from the application's server. */
  @Override
  public String shareName() {
    return user.shareName();
  }

  @Override
  public List<Grant> grants() {
    return List.of();
  }

  @Override
  public boolean isOfANode() {
    return false;
  }

  @Override
  public void accept(Message request, int requestBytes) {
    held.arrived();
    user.usage().takeBytes(limits, requestBytes);
    // Again: a caller may begin a call, and send its request after his token has ended.
    AccessImage accounts = door.accounts();
    Issuer issuer = issuerBy(accounts);
    accepted = method.isTail() ? null : new Accepted(accounts, issuer);
    if (method.isAboutAStore()) {
      unaudited = method.need() == Need.NEED_ANY_RIGHT ? null : request;
      var _ = ruleOn(method.storeOf(request));
    }
  }

  @Override
  public void requireStore(String store) {
    var _ = ruleOn(store);
    if (unaudited != null && door.auditsAll(store)) {
      audit(store);
    }
  }

  private synchronized void audit(String store) {
    Message request = unaudited;
    if (request != null) {
      AuditLine line = new AuditLine(user.name(), address, method.name());
      line.addStore(store);
      int chars =
          line.withNamesMax(AUDITED_CHARS_MAX).withRequest(method.audit(), request).namesChars();
      audited = door.audit().begin(line, AuditLog.Room.USERS);
      user.usage().chargeCalls(limits, chars / AUDITED_CHARS_PER_CALL);
      unaudited = null;
    }
  }

  /** Refuses a read while he leaves too much untaken; the call is then answered with that. */
  @Override
  public synchronized void answered(String code, long replyBytes) {
    sent(replyBytes);
    if (replyBytes > SMALL_REPLY_BYTES_MAX && method.need() != Need.NEED_APPEND) {
      held.reply(replyBytes);
    }
    unaudited = null;
    if (audited != null) {
      if (isRefused && !code.equals(Status.Code.OK.name())) {
        door.audit().forget(audited);
      } else {
        audited.line().put("result", code);
        door.audit().write(audited);
      }
      audited = null;
    }
  }

  @Override
  public void requireAlso(Need need, String store) {
    throw notForUsers();
  }

  @Override
  public boolean allows(Need need, String store) {
    return false;
  }

  /** He has no batches. */
  @Override
  public boolean takeAnotherCall() {
    return false;
  }

  @Override
  public Runnable takeTail() {
    return user.usage().takeTail(issuer().getLimits());
  }

  /** None of his methods has anything to note. */
  @Override
  public void note(String name, String value) {}

  @Override
  public void requireBytes() {
    user.usage().requireBytes(limits);
  }

  @Override
  public void sent(long bytes) {
    user.usage().takeBytes(limits, bytes);
  }
}
