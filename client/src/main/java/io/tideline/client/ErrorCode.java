package io.tideline.client;

/**
 * Why a call failed. The first groups are the server's reasons, part of the contract; the last
 * group is told by the client itself.
 */
public enum ErrorCode {
  /** The server gave a reason that this client is too old to know; see the gRPC status. */
  UNKNOWN_REASON(0, Effect.BY_STATUS),

  // --- What was asked is wrong; nothing was written. ---
  REQUIRED(1, Effect.REFUSED),
  OUT_OF_RANGE(2, Effect.REFUSED),
  TOO_LARGE(3, Effect.REFUSED),
  TOO_MANY(4, Effect.REFUSED),
  TOO_DEEP(5, Effect.REFUSED),
  INVALID_NAME(6, Effect.REFUSED),
  IDENTIFIER_ARITY(7, Effect.REFUSED),
  IDENTIFIER_TYPE(8, Effect.REFUSED),
  UNKNOWN_ENUM_VALUE(9, Effect.REFUSED),
  NOT_FINITE(10, Effect.REFUSED),
  INVALID_UTF8(11, Effect.REFUSED),
  MALFORMED_REQUEST(12, Effect.REFUSED),
  INVERTED_RANGE(13, Effect.REFUSED),
  INVALID_TOKEN(14, Effect.REFUSED),
  /** A search names a field that the index does not have. */
  FIELD_NOT_INDEXED(15, Effect.REFUSED),
  /** A part of a search, or an operation of an update, does not fit the type of its field. */
  FIELD_TYPE(16, Effect.REFUSED),

  // --- The present state forbids it; nothing was written. ---
  STORE_NOT_FOUND(30, Effect.REFUSED),
  STORE_ALREADY_EXISTS(31, Effect.REFUSED),
  SEQUENCE_MODE(32, Effect.REFUSED),
  ENTRY_NOT_FOUND(33, Effect.REFUSED),
  TIMELINE_NOT_FOUND(34, Effect.REFUSED),
  META_NOT_FOUND(35, Effect.REFUSED),
  META_ALREADY_EXISTS(36, Effect.REFUSED),
  SEQUENCE_ID_EXISTS(37, Effect.REFUSED),
  /** The condition did not hold; {@link TidelineException#value()} is what was found. */
  CONDITION_FAILED(38, Effect.REFUSED),
  /**
   * The first attempt lies outside the dedup window, so whether it succeeded is no longer known.
   * This attempt wrote nothing.
   */
  DEDUP_WINDOW_EXPIRED(39, Effect.REFUSED),
  QUOTA_EXCEEDED(40, Effect.REFUSED),
  MESSAGE_KEY_REUSED(41, Effect.REFUSED),
  /** The position has expired or was trimmed. */
  NOT_RETAINED(42, Effect.REFUSED),
  PARTITION_NOT_FOUND(43, Effect.REFUSED),
  /** The store has no such index. */
  INDEX_NOT_FOUND(44, Effect.REFUSED),
  ACCOUNT_NOT_FOUND(45, Effect.REFUSED),
  ACCOUNT_ALREADY_EXISTS(46, Effect.REFUSED),
  TOKEN_NOT_FOUND(47, Effect.REFUSED),
  ISSUER_NOT_FOUND(48, Effect.REFUSED),
  ISSUER_ALREADY_EXISTS(49, Effect.REFUSED),

  // --- The caller may not; nothing was written. ---
  /** The call has no credentials, or they are unknown or revoked. */
  UNAUTHENTICATED(50, Effect.REFUSED),
  /** The caller lacks the permission that {@link TidelineException#limit()} names. */
  PERMISSION_DENIED(51, Effect.REFUSED),
  /** The token or certificate has ended. */
  CREDENTIAL_EXPIRED(52, Effect.REFUSED),
  /** The call needs something that is not switched on. */
  FEATURE_NOT_ACTIVE(53, Effect.REFUSED),
  /** The target of a backup cannot be used, or a partition cannot be copied. */
  BACKUP_FAILED(57, Effect.REFUSED),
  /** An erasure takes longer than one call; {@link StoreClient#erase} goes on waiting for it. */
  ERASURE_RUNNING(85, Effect.REFUSED),
  /** An erasure waits for the node or backup target that the message names, and ends by itself. */
  ERASURE_BLOCKED(86, Effect.REFUSED),

  // --- Not now, or not here; nothing was written. Retried. ---
  NOT_LEADER(60, Effect.NOT_NOW),
  STALE_EPOCH(61, Effect.NOT_NOW),
  PARTITION_UNAVAILABLE(62, Effect.NOT_NOW),
  SHUTTING_DOWN(63, Effect.NOT_NOW),
  IN_FLIGHT_BYTES(64, Effect.NOT_NOW),
  MEMTABLE_MEMORY(65, Effect.NOT_NOW),
  COMPACTION_BACKLOG(66, Effect.NOT_NOW),
  LOG_BACKLOG(67, Effect.NOT_NOW),
  DISK_FULL(68, Effect.NOT_NOW),
  TOO_MANY_TAILS(69, Effect.NOT_NOW),
  /** The address has passed to another cluster, which did nothing. */
  WRONG_CLUSTER(70, Effect.NOT_NOW),
  /** The timeline gets more entries a second than one may. */
  HOT_TIMELINE(71, Effect.NOT_NOW),
  /** Too many writes wait to be indexed on the node. */
  INDEX_LAG(72, Effect.NOT_NOW),
  /** Too many searches wait on the node. */
  SEARCH_BUSY(73, Effect.NOT_NOW),
  /** The index of a partition is being built; the value says how far it is. */
  INDEX_REBUILDING(74, Effect.NOT_NOW),
  /** The caller's account is above one of its limits on the node. */
  RATE_LIMITED(75, Effect.NOT_NOW),

  // --- A write may or may not have happened. Retried if that cannot write twice. ---
  OUTCOME_UNKNOWN(80, Effect.UNKNOWN_OUTCOME),
  /** The deadline passed, at the server or here. */
  DEADLINE_EXCEEDED(81, Effect.UNKNOWN_OUTCOME),

  // --- The server. ---
  /** Part of the contract, not built yet. */
  NOT_IMPLEMENTED(90, Effect.REFUSED),
  /** A defect of the server; see its log. A write may have happened. */
  INTERNAL(91, Effect.FATAL),
  /** Bytes at rest are damaged; the value names the file and offset. */
  CORRUPTION(92, Effect.FATAL),
  /** The replica stopped after a fatal disk error; another may take over. */
  REPLICA_FAILED(93, Effect.UNKNOWN_OUTCOME),

  // --- Told by the client. ---
  /** No server could be reached, or the connection broke. */
  UNAVAILABLE(-1, Effect.UNKNOWN_OUTCOME),
  /** The caller cancelled the call or was interrupted. */
  CANCELLED(-1, Effect.FATAL),
  /** A batching appender's memory stayed full for as long as add may wait. Nothing was sent. */
  BUFFER_FULL(-1, Effect.REFUSED),
  /** The client or the batching appender is closed. Nothing was sent. */
  CLIENT_CLOSED(-1, Effect.REFUSED),
  /** A gRPC failure that carried no detail; see the status. A write may have happened. */
  OTHER(-1, Effect.BY_STATUS),

  // --- Told by the server; listed last, so that the others keep their ordinals. ---
  /** No such job is known. A node forgets its jobs when it restarts. */
  JOB_NOT_FOUND(58, Effect.REFUSED),
  /** The user is not a member of the conversation. */
  NOT_A_MEMBER(110, Effect.REFUSED),
  /** The changes after the position are older than their retention. Begin with a snapshot. */
  POSITION_EXPIRED(111, Effect.REFUSED),
  /** The change stream was switched off, or the store lost writes. Begin with a snapshot. */
  POSITION_RESET(112, Effect.REFUSED),
  CONSUMER_NOT_FOUND(113, Effect.REFUSED),
  /** Too many entries wait for delivery. Retried. */
  DELIVERY_BACKLOG(114, Effect.NOT_NOW),
  /** The conversation was closed or dissolved, and takes no more members or messages. */
  CONVERSATION_CLOSED(115, Effect.REFUSED);

  /** What a failure with this code says about a write and about trying again. */
  enum Effect {
    /** Nothing was written; the same call would fail again. */
    REFUSED,
    /** Nothing was written; the same call may succeed later. */
    NOT_NOW,
    /** A write may have happened; trying again may help. */
    UNKNOWN_OUTCOME,
    /** A write may have happened; trying again does not help. */
    FATAL,
    /** Only the gRPC status tells. */
    BY_STATUS
  }

  private static final ErrorCode[] BY_NUMBER = new ErrorCode[128];

  static {
    for (ErrorCode code : values()) {
      if (code.number > 0) {
        BY_NUMBER[code.number] = code;
      }
    }
  }

  private final int number;
  private final Effect effect;

  ErrorCode(int number, Effect effect) {
    this.number = number;
    this.effect = effect;
  }

  /**
   * The code of a reason's number on the wire; UNKNOWN_REASON for one this client does not know.
   */
  static ErrorCode ofReason(int number) {
    ErrorCode code = number > 0 && number < BY_NUMBER.length ? BY_NUMBER[number] : null;
    return code == null ? UNKNOWN_REASON : code;
  }

  Effect effect() {
    return effect;
  }
}
