/**
 * The places that backups go to: a folder, or a bucket of S3. Both are flat stores of named objects
 * that know nothing of what they hold. Start reading at {@link
 * io.tideline.server.backup.storage.ObjectStore}.
 */
@NullMarked
package io.tideline.server.backup.storage;

import org.jspecify.annotations.NullMarked;
