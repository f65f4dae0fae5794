/**
 * {@code tideline bench security}: what TLS, tokens and limits cost a node. {@code Subjects} has
 * the nodes and their callers, {@code CostRounds} compares them, and {@code Flood} is one user who
 * calls too often.
 */
@NullMarked
package io.tideline.lab.bench.security;

import org.jspecify.annotations.NullMarked;
