/** @import { DescribeCallerResponseJson, RightJson } from "#proto/access_pb.js" */

/**
 * Whether to offer something. The node checks each call in any case.
 *
 * @param {DescribeCallerResponseJson} caller
 * @param {RightJson} right
 * @param {string} [store] for a right on stores
 */
export function may(caller, right, store = "") {
  if (caller.mode === "ACCESS_MODE_OPEN") return true;
  if (caller.mode === "ACCESS_MODE_OBSERVE" && right !== "RIGHT_SECURE") return true;
  return (caller.grants ?? []).some(
    ({ stores = "", rights = [] }) =>
      rights.includes(right) && (stores.endsWith("*") ? store.startsWith(stores.slice(0, -1)) : stores === store),
  );
}
