/**
 * The layout and the formats of backups at a target, and what needs no cluster: listing, verifying
 * and pruning. Start reading at {@link io.tideline.server.backup.repository.Repository}.
 *
 * <h2>Files</h2>
 *
 * <pre>
 * tideline-repository                              RepositoryMarker
 * backups/ID                                       BackupManifest
 * tables/ENGINE-FILE-SIZE-FINGERPRINT              a table or manifest of an engine, byte for byte
 * log/PARTITION/FIRST-LAST-FIRSTTIME-LASTTIME      LogChunk
 * lineage/PARTITION                                PartitionLineage
 * archive/progress                                 ArchiveProgress
 * erasures/NAME                                    Erasure
 * leases/PURPOSE-UUID                              nothing
 * </pre>
 *
 * The messages are those of {@code repository.proto}.
 *
 * <h2>Layout</h2>
 *
 * Every object has the same envelope.
 *
 * <pre>
 * object  [magic 4][version 1][cipher 1][salt 32, if encrypted][chunk]+
 * chunk   [content][crc32c 4]           cipher 0
 *         [ciphertext][tag 16]          cipher 1, AES-256-GCM
 * </pre>
 *
 * <h2>Fields</h2>
 *
 * Little-endian. <b>magic</b>: {@code TLBK}. <b>version</b>: 1. Every chunk has 65,536 bytes of
 * content, except the last one, which has fewer and may have none. So a reader can seek, and
 * notices an object that was cut at the end of a chunk. The <em>context</em> of an object is its
 * header and its name in UTF-8. <b>crc32c</b>: of the context, the chunk's number from 0 in 8
 * bytes, and the content. With a cipher, the object's key is HKDF-SHA256 of the repository's key,
 * with the object's <b>salt</b> and the info {@code tideline object}. The nonce is the chunk's
 * number in 12 bytes, and the context is the associated data. The marker's key check is HKDF-SHA256
 * with the cluster's id as salt and the info {@code tideline key check}.
 *
 * <h2>Example</h2>
 *
 * The content {@code hi} without a cipher: {@code 54 4c 42 4b | 01 | 00 | 68 69 | <crc 4>}.
 *
 * <h2>Compatibility</h2>
 *
 * A reader refuses a marker with a later format, and an object with a later version. It leaves
 * objects with names that it does not know alone.
 */
@NullMarked
package io.tideline.server.backup.repository;

import org.jspecify.annotations.NullMarked;
