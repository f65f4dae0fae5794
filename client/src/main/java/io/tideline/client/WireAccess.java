package io.tideline.client;

import io.tideline.client.access.AccessKeyInfo;
import io.tideline.client.access.AccessMode;
import io.tideline.client.access.AccessReport;
import io.tideline.client.access.Account;
import io.tideline.client.access.AccountChange;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.AccountLimits;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Offence;
import io.tideline.client.access.Right;
import io.tideline.client.access.TokenInfo;
import io.tideline.proto.v1.CheckAccessResponse;
import io.tideline.proto.v1.NodeAccess;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Accounts, grants and tokens, to and from the wire. */
final class WireAccess {

  private WireAccess() {}

  static List<io.tideline.proto.v1.Grant> toWire(List<Grant> grants) {
    return grants.stream()
        .map(
            grant ->
                io.tideline.proto.v1.Grant.newBuilder()
                    .setStores(grant.stores())
                    .addAllRights(grant.rights().stream().map(WireAccess::toWire).toList())
                    .build())
        .toList();
  }

  private static io.tideline.proto.v1.Right toWire(Right right) {
    return io.tideline.proto.v1.Right.valueOf("RIGHT_" + right.name());
  }

  static io.tideline.proto.v1.AccountKind toWire(AccountKind kind) {
    return io.tideline.proto.v1.AccountKind.valueOf("ACCOUNT_KIND_" + kind.name());
  }

  static io.tideline.proto.v1.AccountLimits toWire(AccountLimits limits) {
    return io.tideline.proto.v1.AccountLimits.newBuilder()
        .setCallsPerSecond(limits.callsPerSecond())
        .setBytesPerSecond(limits.bytesPerSecond())
        .setTails(limits.tails())
        .build();
  }

  /** Without rights that this client is too old to know. */
  static List<Grant> fromWire(List<io.tideline.proto.v1.Grant> grants) {
    return grants.stream()
        .map(
            grant ->
                new Grant(
                    grant.getStores(),
                    Arrays.stream(Right.values())
                        .filter(right -> grant.getRightsList().contains(toWire(right)))
                        .collect(Collectors.toSet())))
        .toList();
  }

  static Account fromWire(io.tideline.proto.v1.Account account) {
    return new Account(
        account.getName(),
        account.getKind() == toWire(AccountKind.PERSON) ? AccountKind.PERSON : AccountKind.SERVICE,
        fromWire(account.getGrantsList()),
        new AccountLimits(
            account.getLimits().getCallsPerSecond(),
            account.getLimits().getBytesPerSecond(),
            account.getLimits().getTails()),
        account.getTokensList().stream().map(WireAccess::fromWire).toList(),
        Instant.ofEpochMilli(account.getCreateTimeMs()));
  }

  static AccountChange fromWire(io.tideline.proto.v1.AccountChange change) {
    return new AccountChange(fromWire(change.getAccount()), change.getSilentNodeIdsList());
  }

  static TokenInfo fromWire(io.tideline.proto.v1.TokenInfo token) {
    return new TokenInfo(
        token.getTokenId(),
        token.getNote(),
        Instant.ofEpochMilli(token.getCreateTimeMs()),
        time(token.getEndTimeMs()),
        time(token.getLastUseTimeMs()));
  }

  static AccessKeyInfo fromWire(String account, io.tideline.proto.v1.AccessKeyInfo key) {
    return new AccessKeyInfo(
        key.getAccessKeyId(),
        account,
        key.getNote(),
        Instant.ofEpochMilli(key.getCreateTimeMs()),
        time(key.getEndTimeMs()),
        time(key.getLastUseTimeMs()),
        key.getMasterKeyFingerprint());
  }

  private static Optional<Instant> time(long millis) {
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  /** One that this client does not know is taken for the one that protects least. */
  static AccessMode fromWire(io.tideline.proto.v1.AccessMode mode) {
    return switch (mode) {
      case ACCESS_MODE_ENFORCE -> AccessMode.ENFORCE;
      case ACCESS_MODE_OBSERVE -> AccessMode.OBSERVE;
      case ACCESS_MODE_OPEN, ACCESS_MODE_UNSPECIFIED, UNRECOGNIZED -> AccessMode.OPEN;
    };
  }

  static AccessReport fromWire(CheckAccessResponse reply) {
    Map<String, AccessMode> modes = new HashMap<>();
    List<Offence> offences = new ArrayList<>();
    for (NodeAccess node : reply.getNodesList()) {
      modes.put(node.getNodeId(), fromWire(node.getMode()));
      for (io.tideline.proto.v1.Offence offence : node.getOffencesList()) {
        offences.add(
            new Offence(
                node.getNodeId(),
                offence.getCaller(),
                offence.getAddress(),
                offence.getLacks(),
                offence.getStore(),
                offence.getCount(),
                Instant.ofEpochMilli(offence.getLastTimeMs())));
      }
    }
    offences.sort(Comparator.comparing(Offence::lastTime).reversed());
    List<String> plain =
        reply.getNodesList().stream()
            .filter(node -> node.getTakesPlainNodes())
            .map(node -> node.getNodeId())
            .toList();
    return new AccessReport(modes, offences, reply.getSilentNodeIdsList(), plain);
  }
}
