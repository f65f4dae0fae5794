// Addresses have the form #/page?name=value. Browsers send no fragment, so names stay out of proxies' logs.

/** @typedef {Record<string, string | number | undefined>} Params empty ones are left out */

/**
 * @param {string} page
 * @param {Params} [params]
 */
export function link(page, params = {}) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) {
    if (value !== undefined && value !== "") query.set(name, String(value));
  }
  return query.size ? `#/${page}?${query.toString()}` : `#/${page}`;
}

/**
 * @param {string} page
 * @param {Params} [params]
 */
export function go(page, params) {
  location.hash = link(page, params);
}

export function currentRoute() {
  const [, page = "", query = ""] = /^#\/([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  return { page, params: new URLSearchParams(query) };
}
