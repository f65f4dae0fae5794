/**
 * Takes calls from gRPC and runs them: guards, memory budgets, threads, errors and metrics. This
 * package sees handlers through the interfaces of {@code call} only, and knows no stores or
 * partitions.
 *
 * <p>Start reading at {@link io.tideline.server.service.rpc.ServedCall}, then {@link
 * io.tideline.server.service.rpc.ServiceTable}.
 *
 * <h2>Many callers</h2>
 *
 * <p><b>Memory.</b> A node accounts for a call's memory before using it: the request, the parsed
 * objects, the reply and the state of tails. When {@code memory.call_bytes} is full, new calls are
 * refused with IN_FLIGHT_BYTES. An admitted call gets all that it needs, so no legal call is
 * refused for ever. Small calls have a reserve.
 *
 * <p>Arriving requests may take an eighth of {@code memory.network_bytes}, because their buffers
 * can be four times their size. When that share is full, requests that are still incomplete after
 * two seconds are refused. Health checks and reflection have a separate allowance.
 *
 * <p>These bounds assume ordinary gRPC clients. The threat model says what others can do.
 *
 * <p><b>Reads from memory.</b> Handing a poll to another thread costs more than answering it. So
 * the network thread attempts simple reads itself. If the read would wait for a file, a lock or
 * another node, or grows large, it restarts on a virtual thread. A linearizable read with several
 * replicas always waits; LEASE and SESSION reads usually do not.
 *
 * <p><b>CPU.</b> Other calls run on virtual threads, which are not preempted. So long work runs in
 * short slices, takes turns, and leaves one processor free. Between slices, a call ends if its
 * deadline has passed or its caller has gone.
 */
@NullMarked
package io.tideline.server.service.rpc;

import org.jspecify.annotations.NullMarked;
