/**
 * Tideline replaces three classes of this JRaft package: {@link
 * com.alipay.sofa.jraft.util.DisruptorBuilder}, {@link
 * com.alipay.sofa.jraft.util.NamedThreadFactory} and {@link
 * com.alipay.sofa.jraft.util.SignalHelper}. All other classes come from jraft-core. Describe every
 * addition in the package doc of {@code io.tideline.server.raft.jraft}.
 */
@NullMarked
package com.alipay.sofa.jraft.util;

import org.jspecify.annotations.NullMarked;
