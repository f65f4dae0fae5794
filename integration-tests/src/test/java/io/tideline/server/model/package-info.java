/**
 * Compares the server with a model. The model is written only from the protos and the docs.
 *
 * <p>{@link io.tideline.server.model.ServerModelTest} makes random calls through gRPC. {@link
 * io.tideline.server.model.ServerWorld} generates them from a seed. {@link
 * io.tideline.server.model.Cluster} runs the nodes and simulates failures. {@link
 * io.tideline.server.model.ModelTimeline} checks the answers of a timeline, and {@link
 * io.tideline.server.model.ModelEntry} those of edits. Reads continue from the coverage of the last
 * page, as a client does, and not from the model.
 */
@NullMarked
package io.tideline.server.model;

import org.jspecify.annotations.NullMarked;
