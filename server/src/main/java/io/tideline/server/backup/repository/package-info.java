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
 * access/NUMBER-INDEX                              AccessCopy; the last one counts
 * damaged/OBJECT                                   nothing; marks a table or an erasure
 * leases/PURPOSE-UUID                              nothing
 * </pre>
 *
 * The messages are those of {@code repository.proto}, {@code erasures.proto} and {@code
 * accounts.proto}.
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
 *
 * <h2>Tables</h2>
 *
 * <p>A table is named by the engine that wrote it, not by its partition. So all backups share it,
 * and so do the successors of a split. A cloned disk can write another table with the same engine,
 * number and size. The <em>fingerprint</em> tells them apart: it is a CRC32C of the table's
 * properties and of its blocks' checksums. The engine's manifest has what it needs, so a backup
 * need not read its own copy of a table that the target has. In the oldest table format, it covers
 * only the properties and the blocks' lengths.
 *
 * <p>Replicas have different tables, so a target's first backup chooses one replica of each
 * partition, and later ones stay with it. A backup's manifest is written last, after a check that
 * its tables are there.
 *
 * <h2>Encryption</h2>
 *
 * <p>A reader notices a changed, cut, reordered or renamed object. An encrypted repository accepts
 * no plain object, except its first one. Names and sizes are not encrypted: they show the cluster's
 * id, partition ids, log positions, times and tables' fingerprints, but no store's name and no
 * identifier. Encryption does not stop somebody with write access from deleting objects, or from
 * putting back older ones.
 *
 * <h2>Pruning</h2>
 *
 * <p>{@code Prune} deletes manifests first, and then <em>sweeps</em>.
 *
 * <ul>
 *   <li><b>Table:</b> no remaining manifest names it
 *   <li><b>Log chunk:</b> every remaining backup has a snapshot of its partition at or after the
 *       chunk's end, or began after that partition had ended
 *   <li><b>Unfinished upload:</b> it is an hour old
 * </ul>
 *
 * <p>A partition had ended if the backup's snapshots descend from it. It had also ended if it is
 * unrelated to the backup, and its log was last written an hour before the backup began. Objects
 * with unknown names are left alone.
 *
 * <p>A running backup relies on tables that no manifest names yet. So backups, restores and prunes
 * each hold a {@code Lease} at the target, and a prune sweeps only when it is alone. The archive
 * needs no lease, because a prune keeps all log after the oldest backup.
 *
 * <h2>Targets</h2>
 *
 * <p>A <em>repository</em> is what one founding of a cluster keeps at a backup target.
 *
 * <p>A target is a store of named objects, each of which appears whole or not at all. S3 must list
 * what was just written, as AWS does.
 */
@NullMarked
package io.tideline.server.backup.repository;

import org.jspecify.annotations.NullMarked;
