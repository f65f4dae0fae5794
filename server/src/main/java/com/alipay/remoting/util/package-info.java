/**
 * Tideline replaces one class of this SOFABolt package: {@link
 * com.alipay.remoting.util.NettyEventLoopUtil}.
 */
@NullMarked
package com.alipay.remoting.util;

import org.jspecify.annotations.NullMarked;
