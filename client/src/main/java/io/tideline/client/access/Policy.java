package io.tideline.client.access;

import java.util.AbstractList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The rules of an issuer, the stores whose members also see all readers' cursors, and what members
 * may do.
 *
 * <pre>{@code
 * IssuerSettings.builder().policy(Policy.of(rules).withReceipts("rooms"));
 * boolean seesOthers = Policy.of(issuer.policy()).hasReceipts("rooms");
 * }</pre>
 *
 * <p>Immutable. It is the list of its rules, and is compared as that. A copy in another list has no
 * receipts and no actions.
 */
public final class Policy extends AbstractList<PolicyRule> {

  private final List<PolicyRule> rules;
  private final Set<String> receiptStores;
  private final Map<String, UserActions> actionsByStore;

  private Policy(
      List<PolicyRule> rules, Set<String> receiptStores, Map<String, UserActions> actionsByStore) {
    this.actionsByStore = Map.copyOf(actionsByStore);
    this.rules = List.copyOf(rules);
    this.receiptStores = Set.copyOf(receiptStores);
  }

  /** These rules without receipts; a policy is itself. */
  public static Policy of(List<PolicyRule> rules) {
    return rules instanceof Policy policy ? policy : new Policy(rules, Set.of(), Map.of());
  }

  /**
   * The same, and members may list and tail the cursors of all readers in this store.
   *
   * @throws IllegalArgumentException if no rule names the store
   */
  public Policy withReceipts(String store) {
    requireRule(store, "receipts");
    Set<String> stores = new HashSet<>(receiptStores);
    stores.add(store);
    return new Policy(rules, stores, actionsByStore);
  }

  /**
   * The same, and members may act in their own name in this store, which has a messenger's
   * conversations.
   *
   * @throws IllegalArgumentException if no rule names the store
   */
  public Policy withActions(String store, UserActions actions) {
    requireRule(store, "actions");
    Map<String, UserActions> all = new HashMap<>(actionsByStore);
    all.put(store, actions);
    return new Policy(rules, receiptStores, all);
  }

  /** See {@link #withActions}. */
  public UserActions actions(String store) {
    return actionsByStore.getOrDefault(store, UserActions.of());
  }

  private void requireRule(String store, String what) {
    if (rules.stream().map(PolicyRule::store).noneMatch(store::equals)) {
      throw new IllegalArgumentException(
          what + " need a rule for the store '" + store + "'; add one to the policy");
    }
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
