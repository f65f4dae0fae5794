/** @returns {Record<string, string>} */
export function sessionHeaders() {
  return {};
}
