import { createConnectTransport } from "@connectrpc/connect-web";
import { invalid } from "../errors.js";
import type { Link, TlsOptions } from "./link.js";

/** The Connect protocol over `fetch`, which does not tell whether a failed request was sent. */
export function openLink(address: string, tls: TlsOptions | undefined): Link {
  if (!/^https?:\/\/./.test(address)) {
    throw invalid("INVALID_NAME", "address", address, "the URL of a node's HTTP port, like https://node-1:7422");
  }
  const isEncrypted = address.startsWith("https:");
  if (tls && !isEncrypted) throw invalid("INVALID_NAME", "address", address, "a URL with https, because tls is on");
  const given = Object.entries(tls ?? {}).find(([, pem]) => pem !== undefined)?.[0];
  if (given)
    throw invalid("INVALID_NAME", "options.tls", given, "left out, because a browser uses its own certificates");
  const calls = {
    transport: createConnectTransport({ baseUrl: address, useBinaryFormat: true }),
    isReady: () => true,
    connect: () => Promise.resolve(),
  };
  return {
    address,
    isEncrypted,
    calls,
    reserve: () => ({ ...calls, release: () => undefined }),
    close: () => undefined,
  };
}
