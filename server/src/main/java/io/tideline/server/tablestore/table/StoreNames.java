package io.tideline.server.tablestore.table;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.hash.Hashing;
import io.tideline.server.tablestore.wire.NameForm;
import io.tideline.server.tablestore.wire.OtsException;
import java.util.Locale;
import java.util.Optional;

/**
 * Which store a table is in. Stores are found by these names, so the rule must never change.
 *
 * <pre>
 * instance  table       store
 * prod      Chat        prod-chat
 * tideline  Chat        chat
 * tideline  _chat       tideline-_chat    a store's name begins with a letter
 * prod      a long one  prod-a_lo…_HASH   63 characters
 * </pre>
 *
 * <p>A table's name has no hyphen, so the last hyphen ends the instance.
 */
public final class StoreNames {

  private static final String PLAIN_INSTANCE = "tideline";
  private static final int STORE_CHARS_MAX = 63;
  private static final int HASH_CHARS = 12;

  private static final NameForm INSTANCE = new NameForm("[a-z]", "[a-z0-9_-]", 32);
  private static final NameForm NAME = new NameForm("[A-Za-z_]", "[A-Za-z0-9_]", 255);

  private StoreNames() {}

  /**
   * @throws OtsException if no instance or no table can have that name
   */
  public static String of(String instance, String table) {
    requireInstance(instance);
    String lower = requireName("table", table).toLowerCase(Locale.ROOT);
    String name =
        instance.equals(PLAIN_INSTANCE) && lower.charAt(0) != '_' ? lower : instance + "-" + lower;
    if (name.length() <= STORE_CHARS_MAX) {
      return name;
    }
    String hash = Hashing.sha256().hashString(lower, US_ASCII).toString().substring(0, HASH_CHARS);
    return name.substring(0, STORE_CHARS_MAX - HASH_CHARS - 1) + "_" + hash;
  }

  /**
   * Returns the name, if a table, a column or an index may have it.
   *
   * @param subject what it names
   */
  public static String requireName(String subject, String name) {
    if (!NAME.matches(name)) {
      throw OtsException.invalid(
          "Invalid %s name: '%.256s'. It must match %s.".formatted(subject, name, NAME));
    }
    return name;
  }

  static void requireInstance(String instance) {
    if (!INSTANCE.matches(instance)) {
      throw OtsException.invalid(
          "Invalid instance name: '%.64s'. It must match %s.".formatted(instance, INSTANCE));
    }
  }

  /** The table's name as far as the store's name tells it; empty if it is not of the instance. */
  static Optional<String> tableOf(String instance, String store) {
    String table = store.substring(store.lastIndexOf('-') + 1);
    return isStoreOf(store, instance, table) ? Optional.of(table) : Optional.empty();
  }

  static boolean isStoreOf(String store, String instance, String table) {
    return NAME.matches(table) && of(instance, table).equals(store);
  }
}
