package io.tideline.tools.access;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.access.Issuer;
import io.tideline.client.access.IssuerChange;
import io.tideline.client.access.Policy;
import io.tideline.client.access.PolicyRule;
import io.tideline.tools.cli.Column;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import java.util.List;
import java.util.stream.Stream;

/** Issuers as the commands print them. */
final class IssuerJson {
  /** Of a list. */
  static final List<Column> COLUMNS =
      List.of(
          Column.text("ISSUER", "name"),
          Column.text("KEYS", "keys_text"),
          Column.text("TTL MAX", "ttl_max_text"),
          Column.number("CALLS/S", "calls_per_second"),
          Column.number("BURST", "burst"),
          Column.number("TAILS", "tails"),
          Column.size("BYTES/S", "bytes_per_second"),
          Column.text("POLICY", "policy_text"));

  /** Of one. */
  static final List<Column> DETAILS =
      Stream.concat(
              COLUMNS.stream(),
              Stream.of(
                  Column.text("AUDIENCE", "cluster_id"),
                  Column.number("REVOKED", "revoked_users"),
                  Column.time("MADE", "create_time_ms")))
          .toList();

  private IssuerJson() {}

  static ObjectNode of(Issuer issuer) {
    ObjectNode json =
        Json.object()
            .put("name", issuer.name())
            .put("cluster_id", issuer.clusterId())
            .put("ttl_max_ms", issuer.ttlMax().toMillis())
            .put("ttl_max_text", Humans.duration(issuer.ttlMax()))
            .put("calls_per_second", issuer.limits().callsPerSecond())
            .put("burst", issuer.limits().burst())
            .put("tails", issuer.limits().tails())
            .put("bytes_per_second", issuer.limits().bytesPerSecond())
            .put("revoked_users", issuer.revokedUsers())
            .put("create_time_ms", issuer.createTime().toEpochMilli())
            .put("keys_text", kids(issuer))
            .put("policy_text", RuleText.write(issuer.policy()));
    ArrayNode keys = json.putArray("keys");
    for (Issuer.Key key : issuer.keys()) {
      keys.addObject()
          .put("kid", key.kid())
          .put("public_key_pem", key.publicPem())
          .put("create_time_ms", key.createTime().toEpochMilli());
    }
    ArrayNode rules = json.putArray("policy");
    for (PolicyRule rule : issuer.policy()) {
      ObjectNode one =
          rules
              .addObject()
              .put("store", rule.store())
              .put("cursors", rule.commitsCursors())
              .put("receipts", Policy.of(issuer.policy()).hasReceipts(rule.store()));
      rule.membershipStore().ifPresent(store -> one.put("membership_store", store));
      ActionText.addTo(one, Policy.of(issuer.policy()).actions(rule.store()));
    }
    return json;
  }

  /** With blanks between them. */
  static String kids(Issuer issuer) {
    return String.join(" ", issuer.keys().stream().map(Issuer.Key::kid).toList());
  }

  /** Prints what was done to an issuer. */
  static void done(Output output, String sentence, IssuerChange change) {
    output.done(sentence, of(change.issuer()));
    AccessJson.warnOfSilent(output, change.silentNodeIds());
  }
}
