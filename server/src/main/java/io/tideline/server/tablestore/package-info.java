/** A gateway that speaks the protocol of Alibaba Cloud's Tablestore. Start with {@code Gateway}. */
@NullMarked
package io.tideline.server.tablestore;

import org.jspecify.annotations.NullMarked;
