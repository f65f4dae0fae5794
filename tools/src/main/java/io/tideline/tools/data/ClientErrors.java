package io.tideline.tools.data;

import io.tideline.client.ErrorCode;
import io.tideline.client.TidelineException;
import io.tideline.server.tls.MasterKey;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Says in the command line's words what a node or the client answered. */
public final class ClientErrors {
  private ClientErrors() {}

  /** The exception for people, or null if {@code failure} does not come from the client. */
  public static @Nullable ToolException translate(Throwable failure) {
    Throwable cause = failure;
    while (cause != null && !(cause instanceof TidelineException)) {
      cause =
          cause instanceof CompletionException || cause instanceof RuntimeException
              ? cause.getCause()
              : null;
    }
    return cause instanceof TidelineException refused ? translate(refused) : null;
  }

  private static ToolException translate(TidelineException refused) {
    return new ToolException(
        exitCode(refused), String.valueOf(refused.getMessage()), nextStep(refused), refused);
  }

  private static int exitCode(TidelineException refused) {
    return switch (refused.code()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, PARTITION_UNAVAILABLE, SHUTTING_DOWN ->
          ExitCode.UNAVAILABLE;
      case CORRUPTION -> ExitCode.DATA;
      default -> ExitCode.FAILED;
    };
  }

  static String nextStep(TidelineException refused) {
    if (refused.isOutcomeUnknown() && refused.code() != ErrorCode.UNAVAILABLE) {
      return "It may or may not have been written: read the timeline. Only a command that had a"
          + " --key is safe to repeat.";
    }
    return switch (refused.code()) {
      case UNAVAILABLE ->
          "Is a node running there? Start one with 'tideline dev', or name another with"
              + " --endpoint. A node with TLS needs --certs or --ca, an open one neither.";
      case DEADLINE_EXCEEDED, PARTITION_UNAVAILABLE, SHUTTING_DOWN, NOT_LEADER, STALE_EPOCH ->
          "Try again in a moment, with a longer --timeout; 'tideline doctor' looks for causes.";
      case STORE_NOT_FOUND -> "See which stores there are: 'tideline store list'.";
      case STORE_ALREADY_EXISTS ->
          "Look at it with 'tideline store describe', or choose another name.";
      case IDENTIFIER_ARITY, IDENTIFIER_TYPE ->
          "See the identifier schema: 'tideline store describe " + refused.store() + "'.";
      case SEQUENCE_MODE ->
          "DENSE and MONOTONIC stores take 'timeline append', MANUAL stores 'timeline put'.";
      case ENTRY_NOT_FOUND, NOT_RETAINED, TIMELINE_NOT_FOUND ->
          "See what the timeline holds: 'tideline timeline heads'.";
      case META_NOT_FOUND, META_ALREADY_EXISTS ->
          "See which timelines have meta: 'tideline meta list'.";
      case SEQUENCE_ID_EXISTS -> "Choose another id, or replace the entry with --overwrite.";
      case WRONG_CLUSTER ->
          "The address has passed to another cluster: correct --endpoint, or the node's settings.";
      case HOT_TIMELINE ->
          "'tideline top --timelines' shows the busiest. partition.timeline_entries_max is the"
              + " limit.";
      case DELIVERY_BACKLOG -> "'tideline messenger backlog' shows what holds delivery up.";
      case CONVERSATION_CLOSED -> "Its former members can still read it.";
      case NOT_A_MEMBER -> "See who is a member: 'tideline messenger members'.";
      case POSITION_EXPIRED, POSITION_RESET ->
          "Begin again with --snapshot. Delete a consumer first: 'tideline consumer delete'.";
      case CONSUMER_NOT_FOUND -> "See which consumers there are: 'tideline consumer list'.";
      case INDEX_NOT_FOUND -> "Make the index: 'tideline store index add --help' says how.";
      case FIELD_NOT_INDEXED, FIELD_TYPE ->
          refused.field().startsWith("operations")
              ? "See the present fields: 'tideline timeline get' or 'tideline meta get'."
              : "See the fields and their types: 'tideline store index show "
                  + refused.store()
                  + "'.";
      case INDEX_REBUILDING ->
          "'tideline store index show "
              + refused.store()
              + "' tells how far it is. --allow-partial searches the partitions that are ready.";
      case INDEX_LAG ->
          "The node indexes more slowly than it is written to. Write less at once, or index fewer fields.";
      case SEARCH_BUSY ->
          "Try again in a moment. Searches in few timelines and in the default order cost least.";
      case UNAUTHENTICATED, CREDENTIAL_EXPIRED ->
          "Give a token with --token-file or a certificate with --certs; 'tideline login' keeps them.";
      case PERMISSION_DENIED -> "'tideline access whoami' shows your permissions.";
      case ACCOUNT_NOT_FOUND, ACCOUNT_ALREADY_EXISTS ->
          "See which accounts there are: 'tideline account list'.";
      case ISSUER_NOT_FOUND, ISSUER_ALREADY_EXISTS ->
          "See which issuers there are: 'tideline issuer list'.";
      case TOKEN_NOT_FOUND ->
          refused.field().equals("access_key_id")
              ? "See which access keys there are: 'tideline access-key list'."
              : "See which tokens there are: 'tideline token list'.";
      case RATE_LIMITED ->
          "Try again, with a longer --timeout; 'tideline account list' shows the limits.";
      case FEATURE_NOT_ACTIVE ->
          switch (refused.field()) {
            case "enforce" -> "'tideline access check' shows the mode of each node.";
            case "store" ->
                "See the store's options: 'tideline store describe " + refused.store() + "'.";
            default ->
                switch (refused.limit()) {
                  case MasterKey.FILE -> "See \"Access keys\" in docs/operating/security.md.";
                  case "a secured node" ->
                      "See \"Securing a running cluster\" in docs/operating/security.md.";
                  default -> "'tideline cluster status' shows the version of each node.";
                };
          };
      case ERASURE_BLOCKED ->
          "'tideline cluster health' warns until it is complete. A node that is gone for good must be removed.";
      case BACKUP_FAILED -> "Earlier backups are untouched; see docs/operating/backups.md.";
      case INVALID_TOKEN ->
          refused.field().equals("position")
              ? "Give a position that the same command has printed, or begin again without --position."
              : "Repeat the command that gave the token, with nothing else changed.";
      case DISK_FULL -> "Free space on the node's disk; it accepts writes again by itself.";
      case NOT_IMPLEMENTED ->
          "Does --endpoint name the gRPC port of a Tideline node? If so, its version cannot do this yet.";
      case MESSAGE_KEY_REUSED ->
          refused.field().equals("request_id")
              ? "Repeat a --request-id only with the same changes."
              : "Give every message its own --key; repeat a key only with the same content.";
      case CORRUPTION, INTERNAL, REPLICA_FAILED ->
          "See the node's log and 'tideline cluster health' before you stop a node.";
      default -> "See 'tideline help' and the limits in docs/concepts/data-model.md.";
    };
  }
}
