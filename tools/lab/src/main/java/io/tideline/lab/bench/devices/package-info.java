/**
 * {@code tideline bench devices}: measures many browsers on one node of a secured cluster. {@link
 * io.tideline.lab.bench.devices.DevicesBenchCommand} runs it on a {@code LiveCluster}. A {@code
 * Crowd} has the {@code Browser}s, and {@code SignalCost} compares a signal with a send.
 */
@NullMarked
package io.tideline.lab.bench.devices;

import org.jspecify.annotations.NullMarked;
