/**
 * The Java client library of Tideline. It batches appends, retries where that is safe, and turns
 * error details into {@link io.tideline.client.TidelineException}s.
 *
 * <pre>{@code
 * try (TidelineClient client = TidelineClient.connect("node-1:7420", "node-2:7420")) {
 *   client.stores().create(
 *       StoreSpec.builder("conversations").identifierField("id", IdentifierType.STRING).build());
 *
 *   TimelineKey timeline = TimelineKey.of("conversations", "group-42");
 *   client.append(timeline, Message.builder().put("sender", "ana").put("text", "你好").build());
 *
 *   Scan history = client.scan(ScanSpec.builder(timeline).backward().limit(20).build());
 *   for (Entry entry : history) {
 *     System.out.println(entry.sequenceId() + " " + entry.message().getString("text").orElse(""));
 *   }
 * }
 * }</pre>
 *
 * <p>Start reading at {@link io.tideline.client.TidelineClient}. Inside, start at {@code
 * RetryingCall} (one call, several attempts), {@code RetryRules} (which of them are safe), {@code
 * Multiplexing} (which share a stream) and {@code AppendQueue} (how a batching appender keeps
 * order).
 *
 * <p>The client must not use server code. It shares only the wire contract with a node.
 *
 * <h2>Nodes and connections</h2>
 *
 * <p><b>Routing.</b> With several addresses, a messenger's reads go to a replica of the user's
 * data, by preference its leader. To find it, the client describes the stores. An end user, or an
 * account without that permission, reads through any node.
 *
 * <p><b>Names</b> are looked up again after a connection breaks. The JVM keeps an address for 30
 * seconds. To follow a moved node sooner, set the security properties {@code
 * networkaddress.cache.ttl} and {@code networkaddress.cache.negative.ttl} to 1.
 *
 * <p><b>Restarts.</b> A call waits for a connection until its deadline, so even writes without a
 * key survive a restart while unsent. The client reconnects about once a second, and detects a
 * vanished host after 25 seconds.
 *
 * <p><b>Hanging nodes.</b> If a node answers nothing for a third of the deadline, the client
 * repeats safe calls on another node, and avoids the first for 10 seconds. Other writes wait until
 * the deadline.
 *
 * <p><b>Threads and closing.</b> Futures complete on a growing pool, so callbacks may block.
 * Cancelling a future cancels its call but undoes nothing. {@code close()} drains appenders and
 * gives running calls 5 seconds.
 *
 * <h2>Calls that share a stream</h2>
 *
 * <p>A client with three or more calls in flight sends its reads, writes and searches on one stream
 * to each node, which costs less. That is automatic, and no call waits for a timer. Retries,
 * requests above 16 KiB, syncs of more than 16 timelines, administration and end users' calls stay
 * separate calls.
 */
@NullMarked
package io.tideline.client;

import org.jspecify.annotations.NullMarked;
