// The page's half of a session. The other half is a cookie, which scripts cannot read.

/** Nodes below different paths of one proxy share the storage. */
const KEY = `session ${new URL("..", location.href).pathname}`;

/** Stands in for the storage where the browser forbids it. */
let unstored = "";

/** @returns {Record<string, string>} */
export function sessionHeaders() {
  const proof = storedProof();
  return proof ? { "Tideline-Session": proof } : {};
}

/** @returns {string} empty without a session */
export function storedProof() {
  try {
    return localStorage.getItem(KEY) ?? unstored;
  } catch {
    return unstored;
  }
}

/** @param {string} proof empty to forget the session */
export function storeProof(proof) {
  try {
    if (proof) localStorage.setItem(KEY, proof);
    else localStorage.removeItem(KEY);
    unstored = "";
  } catch {
    unstored = proof;
  }
}

/** @param {() => void} listener is told when another tab signs in or out */
export function onOtherTab(listener) {
  window.addEventListener("storage", ({ key }) => {
    if (key === KEY || key === null) listener();
  });
}
