import { createConnectTransport } from "@connectrpc/connect-web";
import { invalid } from "../errors.js";
import type { Link } from "./link.js";

/** The Connect protocol over `fetch`, which does not tell whether a failed request was sent. */
export function openLink(address: string): Link {
  if (!/^https?:\/\/./.test(address)) {
    throw invalid("INVALID_NAME", "address", address, "the URL of a node's HTTP port, like https://node-1:7422");
  }
  const calls = {
    transport: createConnectTransport({ baseUrl: address, useBinaryFormat: true }),
    isReady: () => true,
    connect: () => Promise.resolve(),
  };
  return {
    address,
    isEncrypted: address.startsWith("https:"),
    calls,
    reserve: () => ({ ...calls, release: () => undefined }),
    close: () => undefined,
  };
}
