/**
 * Tideline adds one class to this JRaft package, {@link com.alipay.sofa.jraft.core.NodeAccess}, to
 * reach package-private methods. Only {@code io.tideline.server.raft.jraft} uses it. Describe every
 * addition in the package doc of {@code io.tideline.server.raft.jraft}.
 */
@NullMarked
package com.alipay.sofa.jraft.core;

import org.jspecify.annotations.NullMarked;
