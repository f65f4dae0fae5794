package io.tideline.client;

import io.tideline.client.access.Issuer;
import io.tideline.client.access.IssuerChange;
import io.tideline.client.access.Policy;
import io.tideline.client.access.PolicyRule;
import io.tideline.client.access.UserAction;
import io.tideline.client.access.UserActions;
import io.tideline.proto.v1.IssuerKey;
import io.tideline.proto.v1.UserTimelines;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Issuers and their policies, to and from the wire. */
final class WireIssuers {

  private WireIssuers() {}

  static io.tideline.proto.v1.Policy toWire(List<PolicyRule> rules) {
    Policy given = Policy.of(rules);
    var policy = io.tideline.proto.v1.Policy.newBuilder();
    for (PolicyRule rule : given) {
      policy
          .addRulesBuilder()
          .setStore(rule.store())
          .setTimelines(
              rule.membershipStore().isPresent()
                  ? UserTimelines.USER_TIMELINES_MEMBER
                  : UserTimelines.USER_TIMELINES_OWN)
          .setMembershipStore(rule.membershipStore().orElse(""))
          .setCommitCursors(rule.commitsCursors())
          .setReadCursors(given.hasReceipts(rule.store()))
          .mergeFrom(toWire(given.actions(rule.store())));
    }
    return policy.build();
  }

  private static io.tideline.proto.v1.PolicyRule toWire(UserActions actions) {
    return io.tideline.proto.v1.PolicyRule.newBuilder()
        .addAllActions(actions.actions().stream().map(WireIssuers::toWire).toList())
        .addAllMessageFields(actions.messageFields())
        .addAllReactionKinds(actions.reactionKinds())
        .addAllMemberFields(actions.memberFields())
        .setKeepEarlier(actions.keepEarlier())
        .setWritesPerMinute(actions.writesPerMinute())
        .build();
  }

  private static io.tideline.proto.v1.UserAction toWire(UserAction action) {
    return io.tideline.proto.v1.UserAction.valueOf("USER_ACTION_" + action.name());
  }

  /** Without those that this client is too old to know. */
  private static UserActions actionsOf(io.tideline.proto.v1.PolicyRule rule) {
    return UserActions.of(
            Arrays.stream(UserAction.values())
                .filter(action -> rule.getActionsList().contains(toWire(action)))
                .toList())
        .withMessageFields(rule.getMessageFieldsList())
        .withReactionKinds(rule.getReactionKindsList())
        .withMemberFields(rule.getMemberFieldsList())
        .withKeepEarlier(rule.getKeepEarlier())
        .withWritesPerMinute(rule.getWritesPerMinute());
  }

  static IssuerChange fromWire(io.tideline.proto.v1.IssuerChange change) {
    return new IssuerChange(
        fromWire(change.getIssuer(), change.getClusterId()), change.getSilentNodeIdsList());
  }

  static Issuer fromWire(io.tideline.proto.v1.Issuer issuer, String clusterId) {
    return new Issuer(
        issuer.getName(),
        clusterId,
        issuer.getKeysList().stream()
            .map(
                key ->
                    new Issuer.Key(
                        key.getKeyId(),
                        issuer.getName() + "." + key.getKeyId(),
                        key.getPublicKeyPem(),
                        Instant.ofEpochMilli(key.getCreateTimeMs())))
            .toList(),
        nextKeyId(issuer),
        fromWire(issuer.getPolicy()),
        Duration.ofMillis(issuer.getTtlMaxMs()),
        new Issuer.UserLimits(
            issuer.getLimits().getCallsPerSecond(),
            issuer.getLimits().getBurst(),
            issuer.getLimits().getTails(),
            issuer.getLimits().getBytesPerSecond()),
        issuer.getRevokedUsers(),
        Instant.ofEpochMilli(issuer.getCreateTimeMs()));
  }

  private static String nextKeyId(io.tideline.proto.v1.Issuer issuer) {
    long highest =
        issuer.getKeysList().stream()
            .map(IssuerKey::getKeyId)
            .filter(id -> id.matches("[0-9]{1,18}"))
            .mapToLong(Long::parseLong)
            .reduce(issuer.getRemovedKeyNumberMax(), Math::max);
    return Long.toString(highest + 1);
  }

  private static Policy fromWire(io.tideline.proto.v1.Policy wire) {
    Policy policy =
        Policy.of(wire.getRulesList().stream().flatMap(rule -> fromWire(rule).stream()).toList());
    for (io.tideline.proto.v1.PolicyRule rule : wire.getRulesList()) {
      if (rule.getReadCursors() && fromWire(rule).isPresent()) {
        policy = policy.withReceipts(rule.getStore());
      }
      if (fromWire(rule).isPresent()) {
        policy = policy.withActions(rule.getStore(), actionsOf(rule));
      }
    }
    return policy;
  }

  private static Optional<PolicyRule> fromWire(io.tideline.proto.v1.PolicyRule rule) {
    Optional<PolicyRule> known =
        switch (rule.getTimelines()) {
          case USER_TIMELINES_OWN -> Optional.of(PolicyRule.own(rule.getStore()));
          case USER_TIMELINES_MEMBER ->
              Optional.of(PolicyRule.member(rule.getStore(), rule.getMembershipStore()));
          case USER_TIMELINES_UNSPECIFIED, UNRECOGNIZED -> Optional.empty();
        };
    return rule.getCommitCursors() ? known.map(PolicyRule::withCursors) : known;
  }
}
