package io.tideline.server.backup.create;

import java.io.IOException;
import java.util.stream.Collectors;

/** A backup was made, but lacks live stores. */
public final class IncompleteBackupException extends IOException {

  private static final long serialVersionUID = 1L;

  /** A message names so many of the stores. */
  private static final int NAMED_MAX = 3;

  IncompleteBackupException(BackupJob.Made made) {
    super(
        "backup %s was made, but lacks %d of the stores: %s. Their last backups are kept. See `tideline cluster health`"
            .formatted(
                made.manifest().getId(),
                made.failures().size(),
                made.failures().stream().limit(NAMED_MAX).collect(Collectors.joining(". Also, "))));
  }
}
