/**
 * Takes calls from gRPC and runs them: guards, memory budgets, threads, errors and metrics. This
 * package sees handlers through the interfaces of {@code call} only, and knows no stores or
 * partitions.
 *
 * <p>Start reading at {@link io.tideline.server.service.rpc.ServedCall}, then {@link
 * io.tideline.server.service.rpc.ServiceTable}.
 */
@NullMarked
package io.tideline.server.service.rpc;

import org.jspecify.annotations.NullMarked;
