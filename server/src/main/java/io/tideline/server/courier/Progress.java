package io.tideline.server.courier;

import io.tideline.proto.internal.v1.Settlement;

/** How far the work of a conversation goes, or has come. See {@link Settlement} for the parts. */
public record Progress(
    long delivered, long withdrawn, long membersVersion, long recheckVersion, long noticeVersion) {
  static final Progress NONE = new Progress(0, 0, 0, 0, 0);

  public static Progress of(Settlement it) {
    return new Progress(
        it.getDeliveredThrough(),
        it.getWithdrawnThrough(),
        it.getMembersVersion(),
        it.getRecheckVersion(),
        it.getNoticeVersion());
  }

  public Settlement toSettlement() {
    return Settlement.newBuilder()
        .setDeliveredThrough(delivered)
        .setWithdrawnThrough(withdrawn)
        .setMembersVersion(membersVersion)
        .setRecheckVersion(recheckVersion)
        .setNoticeVersion(noticeVersion)
        .build();
  }

  /** The lower of each part. */
  public Progress min(Progress other) {
    return new Progress(
        Math.min(delivered, other.delivered),
        Math.min(withdrawn, other.withdrawn),
        Math.min(membersVersion, other.membersVersion),
        Math.min(recheckVersion, other.recheckVersion),
        Math.min(noticeVersion, other.noticeVersion));
  }

  Progress max(Progress other) {
    return new Progress(
        Math.max(delivered, other.delivered),
        Math.max(withdrawn, other.withdrawn),
        Math.max(membersVersion, other.membersVersion),
        Math.max(recheckVersion, other.recheckVersion),
        Math.max(noticeVersion, other.noticeVersion));
  }

  boolean covers(Progress other) {
    return delivered >= other.delivered
        && withdrawn >= other.withdrawn
        && membersVersion >= other.membersVersion
        && recheckVersion >= other.recheckVersion
        && noticeVersion >= other.noticeVersion;
  }

  Progress withDelivered(long sequenceId) {
    return new Progress(sequenceId, withdrawn, membersVersion, recheckVersion, noticeVersion);
  }

  Progress withoutNotices() {
    return new Progress(delivered, withdrawn, membersVersion, recheckVersion, 0);
  }
}
