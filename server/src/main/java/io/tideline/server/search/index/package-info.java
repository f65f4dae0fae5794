/**
 * Keeps the indexes of a node in step with its partitions. An index is derived from the rows of one
 * replica: whatever is wrong with it, it is built again, and it never stops its partition.
 *
 * <p>A search of named timelines needs no refresh if they were only trimmed, or gained up to 32
 * short messages. It indexes those in memory, from the rows. {@code RecentChanges} decides when a
 * refresh is cheaper. Sorting by score needs a current index.
 *
 * <p>Trimmed documents are deleted together at the next refresh or commit; {@code Trims} says why.
 *
 * <p>Segments are sorted newest first, so a search ends each at the first document that its view
 * shows as expired. Expired documents are deleted twelve times per TTL, and at least hourly.
 *
 * <h2>Files</h2>
 *
 * <pre>
 *   partitions/7/index/messages-3/   a Lucene index; the number rises with each rebuild
 *                      meta-1/
 *                      meta-1/inherited   until a new partition has taken over its predecessors' files
 *                      meta-1/right/      the second of two that were merged, likewise
 * </pre>
 *
 * <p>Each Lucene commit says up to which position of which partition's log it is complete, and with
 * which schema ({@code Commit}). Its documents are described by {@code Fields}.
 *
 * <p>Start reading at {@code PartitionIndex}, the one hard class. {@link
 * io.tideline.server.search.index.PartitionIndexes} is what a replica sees of it, {@link
 * io.tideline.server.search.index.NodeIndexes} what all of a node share.
 *
 * <h2>Following the log</h2>
 *
 * <p>The engine reports each batch to a listener just before the batch becomes visible. The changes
 * wait in a <b>feed</b> for the indexer, and none is dropped. As the feed fills, writers are first
 * slowed down, and then refused with INDEX_LAG.
 *
 * <h2>Crashes</h2>
 *
 * <p><b>A flush waits for the index to commit</b>, for up to two seconds; {@code PartitionIndex}
 * says why. At start-up, an index is rebuilt if its commit is behind the engine, damaged, missing
 * or in another format.
 *
 * <p>Checksums are verified in the background once a week, and in hot segments also after a start.
 * Until damage is found it can cause wrong hits, but the content of a hit always comes from the
 * engine.
 *
 * <h2>Disk space</h2>
 *
 * <p>Disk space returns when segments are merged, at the latest once a fifth of the index is
 * deleted. When a node reclaims removed data, {@code Expunging} takes all deleted documents off the
 * disk.
 *
 * <h2>Cold segments</h2>
 *
 * <p>With {@code --cold-after}, old messages go into <b>cold segments</b> on the HDD once they are
 * an eighth of the hot ones, also during a build. Hot and cold segments are merged apart. Each is
 * written on SSD first, and stays there while the HDD is full.
 *
 * <p>A <em>stub</em> of a few KiB on SSD lets a cold segment open without the HDD. Appends and
 * edits of recent messages do not read it; deletions, trims and manual ids may. A search in the
 * default order reads it only if a partition's hot segments do not fill the page, or for an exact
 * total.
 *
 * <h2>Splits, merges, moves</h2>
 *
 * <ul>
 *   <li><b>Split:</b> Both parts hard-link the last commit, and each deletes the other's documents
 *       before its first search.
 *   <li><b>Merge:</b> The new partition links both commits, and joins their segments without
 *       copying.
 *   <li><b>Move, catch-up, repair:</b> The last commit is part of the snapshot. If its files are
 *       unavailable, the index is rebuilt.
 * </ul>
 *
 * <p>Splits by size do not count indexes.
 */
@NullMarked
package io.tideline.server.search.index;

import org.jspecify.annotations.NullMarked;
