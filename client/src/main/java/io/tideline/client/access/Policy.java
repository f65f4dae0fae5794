package io.tideline.client.access;

import java.util.AbstractList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The rules of an issuer, and the stores whose members also see all readers' cursors.
 *
 * <pre>{@code
 * IssuerSettings.builder().policy(Policy.of(rules).withReceipts("rooms"));
 * boolean seesOthers = Policy.of(issuer.policy()).hasReceipts("rooms");
 * }</pre>
 *
 * <p>Immutable. It is the list of its rules, and is compared as that. A copy in another list has no
 * receipts.
 */
public final class Policy extends AbstractList<PolicyRule> {

  private final List<PolicyRule> rules;
  private final Set<String> receiptStores;

  private Policy(List<PolicyRule> rules, Set<String> receiptStores) {
    this.rules = List.copyOf(rules);
    this.receiptStores = Set.copyOf(receiptStores);
  }

  /** These rules without receipts; a policy is itself. */
  public static Policy of(List<PolicyRule> rules) {
    return rules instanceof Policy policy ? policy : new Policy(rules, Set.of());
  }

  /**
   * The same, and members may list and tail the cursors of all readers in this store. It needs
   * cluster version 0.4.
   *
   * @throws IllegalArgumentException if no rule names the store
   */
  public Policy withReceipts(String store) {
    if (rules.stream().map(PolicyRule::store).noneMatch(store::equals)) {
      throw new IllegalArgumentException(
          "receipts need a rule for the store '" + store + "'; add one to the policy");
    }
    Set<String> stores = new HashSet<>(receiptStores);
    stores.add(store);
    return new Policy(rules, stores);
  }

  /** See {@link #withReceipts}. */
  public boolean hasReceipts(String store) {
    return receiptStores.contains(store);
  }

  @Override
  public PolicyRule get(int index) {
    return rules.get(index);
  }

  @Override
  public int size() {
    return rules.size();
  }
}
