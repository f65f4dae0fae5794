package io.tideline.tools.access;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.access.AccessKeyInfo;
import io.tideline.client.access.Account;
import io.tideline.client.access.AccountChange;
import io.tideline.client.access.CallerInfo;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Offence;
import io.tideline.client.access.TokenInfo;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import java.util.List;

/** Accounts, tokens and offences as the commands print them. */
final class AccessJson {
  private AccessJson() {}

  static ObjectNode of(Account account) {
    ObjectNode json =
        Json.object().put("name", account.name()).put("kind", GrantText.word(account.kind()));
    withGrants(json, account.grants())
        .put("tokens", account.tokens().size())
        .put("create_time_ms", account.createTime().toEpochMilli());
    putLimit(json, "calls_per_second", account.limits().callsPerSecond());
    putLimit(json, "bytes_per_second", account.limits().bytesPerSecond());
    putLimit(json, "tails", account.limits().tails());
    return json;
  }

  private static void putLimit(ObjectNode json, String name, long limit) {
    if (limit > 0) {
      json.put(name, limit);
    }
  }

  static ObjectNode of(CallerInfo caller) {
    return withGrants(
        Json.object().put("name", caller.name()).put("mode", GrantText.word(caller.mode())),
        caller.grants());
  }

  private static ObjectNode withGrants(ObjectNode json, List<Grant> grants) {
    ArrayNode all = json.put("grants_text", GrantText.write(grants)).putArray("grants");
    for (Grant grant : grants) {
      ArrayNode rights = all.addObject().put("stores", grant.stores()).putArray("rights");
      grant.rights().forEach(right -> rights.add(GrantText.word(right)));
    }
    return json;
  }

  static ObjectNode of(String account, TokenInfo token) {
    ObjectNode json =
        Json.object()
            .put("id", token.id())
            .put("account", account)
            .put("note", token.note())
            .put("create_time_ms", token.createTime().toEpochMilli());
    token.endTime().ifPresent(time -> json.put("end_time_ms", time.toEpochMilli()));
    token.lastUseTime().ifPresent(time -> json.put("last_use_time_ms", time.toEpochMilli()));
    return json;
  }

  static ObjectNode of(AccessKeyInfo key) {
    TokenInfo common =
        new TokenInfo(key.id(), key.note(), key.createTime(), key.endTime(), key.lastUseTime());
    return of(key.account(), common).put("master_key_fingerprint", key.masterKeyFingerprint());
  }

  static ObjectNode of(Offence offence) {
    return Json.object()
        .put("node", offence.nodeId())
        .put("caller", offence.caller())
        .put("address", offence.address())
        .put("lacks", offence.lacks())
        .put("store", offence.store())
        .put("count", offence.count())
        .put("last_time_ms", offence.lastTime().toEpochMilli());
  }

  /** Prints what was done to an account. */
  static void done(Output output, String sentence, AccountChange change) {
    output.done(sentence, of(change.account()));
    warnOfSilent(output, change.silentNodeIds());
  }

  static void warnOfSilent(Output output, List<String> nodeIds) {
    if (!nodeIds.isEmpty()) {
      output.warn(
          "No answer from "
              + String.join(", ", nodeIds)
              + ": the change counts there as soon as the catalog is reached again.");
    }
  }
}
