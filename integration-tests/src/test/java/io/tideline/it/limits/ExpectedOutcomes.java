package io.tideline.it.limits;

import static java.util.Map.entry;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * How the {@link LargestRequests} end, when methods are called in the order of their protos. An
 * outcome is {@link #ANSWERED}, or an {@code ErrorReason} without its prefix. Methods are named
 * without their services.
 */
@NullMarked
final class ExpectedOutcomes {

  static final String ANSWERED = "answered";

  /** The node has no room at the moment, and has done nothing. */
  static final Set<String> OVERLOAD =
      Set.of("IN_FLIGHT_BYTES", "MEMTABLE_MEMORY", "COMPACTION_BACKLOG", "LOG_BACKLOG");

  /** Lone calls that are refused. All others are answered. */
  private static final Map<String, String> REFUSED =
      Map.ofEntries(
          // The request names what is there already, or is not there.
          entry("CreateStore", "STORE_ALREADY_EXISTS"),
          entry("DropStore", "STORE_NOT_FOUND"),
          entry("Erase", "STORE_NOT_FOUND"),
          entry("DropAccount", "ACCOUNT_NOT_FOUND"),
          entry("DropIssuer", "ISSUER_NOT_FOUND"),
          entry("RevokeToken", "TOKEN_NOT_FOUND"),
          entry("RevokeAccessKey", "TOKEN_NOT_FOUND"),
          entry("RevokeUser", "ISSUER_NOT_FOUND"),
          // None of the conditions holds, so all are evaluated.
          entry("Update", "CONDITION_FAILED"),
          entry("UpdateMeta", "CONDITION_FAILED"),
          // The node is alone, and has neither certificates nor a backup target.
          entry("TransferLeader", "OUT_OF_RANGE"),
          entry("CreateAccount", "FEATURE_NOT_ACTIVE"),
          entry("AlterAccount", "FEATURE_NOT_ACTIVE"),
          entry("CreateToken", "FEATURE_NOT_ACTIVE"),
          entry("CreateIssuer", "FEATURE_NOT_ACTIVE"),
          entry("AlterIssuer", "FEATURE_NOT_ACTIVE"),
          entry("CreateAccessKey", "FEATURE_NOT_ACTIVE"),
          entry("EnforceAccess", "FEATURE_NOT_ACTIVE"),
          entry("CreateBackup", "REQUIRED"),
          entry("StartBackup", "BACKUP_FAILED"),
          entry("Restore", "REQUIRED"),
          // The request is empty, because nothing in it can be large.
          entry("RecoverStore", "REQUIRED"),
          entry("PurgeStore", "REQUIRED"),
          entry("EstimateRemoval", "REQUIRED"),
          entry("CompactStore", "REQUIRED"),
          entry("CancelJob", "REQUIRED"),
          entry("ForgetBackupTarget", "REQUIRED"),
          entry("RestoreConversation", "REQUIRED"),
          entry("ReadMemberExtras", "REQUIRED"),
          entry("SendSignal", "REQUIRED"),
          entry("TailSignals", "REQUIRED"),
          entry("SplitPartition", "OUT_OF_RANGE"),
          entry("MergePartitions", "OUT_OF_RANGE"),
          entry("MoveReplica", "OUT_OF_RANGE"),
          entry("CancelMove", "OUT_OF_RANGE"),
          entry("DrainNode", "OUT_OF_RANGE"),
          entry("RemoveNode", "REQUIRED"));

  /** Calls that are refused once the lone call has done their work. */
  private static final Map<String, String> REPEATED = Map.of("Put", "SEQUENCE_ID_EXISTS");

  private ExpectedOutcomes() {}

  static String alone(String method) {
    return REFUSED.getOrDefault(method, ANSWERED);
  }

  /** Of each of many equal calls, after the lone one. */
  static Set<String> inACrowd(String method) {
    Set<String> outcomes = new HashSet<>(OVERLOAD);
    outcomes.add(REPEATED.getOrDefault(method, alone(method)));
    outcomes.addAll(
        switch (method) {
          case "Tail", "TailCursors", "TailInbox" -> Set.of("TOO_MANY_TAILS");
          // Costly writes wait for their turn, and only so many.
          case "ChangeConversation" -> Set.of("RATE_LIMITED");
          // The node limits the time of a search, of which it may have waited nearly all.
          case "SearchMessages", "SearchMeta", "Aggregate" ->
              Set.of("SEARCH_BUSY", "DEADLINE_EXCEEDED");
          default -> Set.<String>of();
        });
    return outcomes;
  }
}
