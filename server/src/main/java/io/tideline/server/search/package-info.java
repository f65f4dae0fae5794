/**
 * Search: a Lucene index for each replica and kind, which sees every acknowledged write. Lucene's
 * types stay below this package. {@code docs/internals/indexes.md} has a node's limits.
 *
 * <ul>
 *   <li>{@code text} cuts text into words.
 *   <li>{@code index} keeps indexes in step with their partitions, on disk and in memory.
 *   <li>{@code query} checks a search, runs it on one partition, and joins the answers of several.
 *   <li>{@code syntax} reads queries as people type them.
 * </ul>
 *
 * <p>None of them knows Raft, gRPC or other nodes.
 *
 * <h2>Rejected alternatives</h2>
 *
 * <ul>
 *   <li>Elasticsearch or OpenSearch is a second system, and lags behind writes by design.
 *   <li>One index per node or store would be rewritten by every split, move and repair.
 *   <li>If only the leader indexed, followers could not answer for acknowledged writes.
 *   <li>Postings in the LSM engine would need phrases, scoring and segment merging reimplemented.
 *   <li>Terms that begin with their timeline would make nearly every posting a term of its own.
 *   <li>Segments that are sorted by timeline could not stop at a time, as pages and expiry do.
 *   <li>Paging from a pinned reader holds files and dies with its node. Sort values in the page
 *       token do not.
 * </ul>
 *
 * <h2>A search sees one moment</h2>
 *
 * <p>A search waits for a read index, like any read. It then sees documents and rows of the same
 * log position, so no hit is dropped afterwards.
 *
 * <p>The called node asks one replica of each partition. {@code ReplicaSearches} chooses it. A
 * short search first tries the node's own partitions.
 *
 * <h2>Callers who ask too much</h2>
 *
 * <p><b>Invalid searches are refused late.</b> Each invalid search delays its host's later error
 * responses further, up to 5 s. Valid searches are never delayed.
 *
 * <p><b>Long searches yield.</b> A search pauses while the node is busy with other calls, but never
 * for longer than it has worked. Its allocations still cause garbage collections that other calls
 * feel.
 *
 * <p>Neither stops a caller who sends many short searches or ignores the responses. Rate-limit
 * untrusted callers in front of the nodes.
 */
@NullMarked
package io.tideline.server.search;

import org.jspecify.annotations.NullMarked;
