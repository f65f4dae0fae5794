/**
 * The actions that create, describe, change and delete tables. Start reading at {@link
 * io.tideline.server.tablestore.admin.TableActions}.
 */
@NullMarked
package io.tideline.server.tablestore.admin;

import org.jspecify.annotations.NullMarked;
