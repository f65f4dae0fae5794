/**
 * {@code tideline torture}: runs a chat workload on a cluster of server processes and injects
 * faults. Afterwards a checker verifies the history.
 *
 * <p>{@link io.tideline.lab.torture.Torture} runs the parts: {@link
 * io.tideline.lab.torture.TortureCluster} the processes, {@link io.tideline.lab.torture.Nemesis}
 * the faults, {@link io.tideline.lab.torture.Workload} the clients, {@link
 * io.tideline.lab.torture.History} their results, {@link io.tideline.lab.torture.HistoryChecker}
 * and {@link io.tideline.lab.torture.SearchChecker} the verdict. The checks follow Jepsen's
 * analysis of logs (jepsen.tests.kafka): a timeline is its key, a sequence id its offset, values
 * are unique.
 *
 * <p>Beside them, {@link io.tideline.lab.torture.MessengerWorkload} runs a messenger, {@link
 * io.tideline.lab.torture.Operations} an operator's commands on it, and {@link
 * io.tideline.lab.torture.Resizing} changes the number of nodes. {@link
 * io.tideline.lab.torture.HealthWatch} compares the cluster's health with the faults.
 *
 * <p>{@link io.tideline.lab.torture.Endurance} repeats such runs for hours on one cluster, beside a
 * {@link io.tideline.lab.torture.SteadyChat}, and has {@link io.tideline.lab.torture.Trend} judge
 * whether the nodes grow.
 *
 * <h2>Seeded bugs</h2>
 *
 * <p>After changing torture's checks, try them on seeded bugs, with {@code
 * JAVA_TOOL_OPTIONS=-ea:io.tideline.server.failpoint.SeededBug}. Only torture meets the first two,
 * depending on timing.
 *
 * <ul>
 *   <li><b>{@code BARRIER_REUSED}.</b> Options: {@code --faults slow,cut-leader}. Finding: stale
 *       reads.
 *   <li><b>{@code NOTICE_OF_ANOTHER_TERM}.</b> Options: the same. Finding: replicas differ.
 *   <li><b>{@code NOTICE_LOST}.</b> Options: {@code --faults none --messenger}. Finding: a device
 *       misses a moved cursor.
 * </ul>
 */
@NullMarked
package io.tideline.lab.torture;

import org.jspecify.annotations.NullMarked;
