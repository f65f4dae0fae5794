import { TidelineError } from "../errors.js";

/** A token, or a function that gets one. The function is called at the first call, and after each refusal. */
export type TokenSource = string | (() => string | Promise<string>);

/** What RFC 6750 allows. */
const FORM = /^[\w.~+/=-]+$/;

/** Keeps the token until a node refuses it. Concurrent calls share one request to the application. */
export class Tokens {
  #token: Promise<string> | undefined;

  constructor(private readonly source: TokenSource) {}

  current(): Promise<string> {
    return (this.#token ??= this.#ask().catch((error: unknown) => {
      this.#token = undefined;
      throw error;
    }));
  }

  /** Whether there is another token than the refused one, which `current` has returned. */
  async renew(refused: Promise<string>): Promise<boolean> {
    if (this.#token === refused) this.#token = undefined;
    return (await this.current()) !== (await refused);
  }

  async #ask(): Promise<string> {
    let token;
    try {
      token = (typeof this.source === "string" ? this.source : await this.source()).trim();
    } catch (cause) {
      throw tokenFunctionFailed(cause);
    }
    if (FORM.test(token)) return token;
    throw new TidelineError("UNAUTHENTICATED", "the token is empty, or has characters that no token has");
  }
}

const FUNCTION_FAILED = "the token function failed";

export function tokenFunctionFailed(cause: unknown): TidelineError {
  return new TidelineError("UNAUTHENTICATED", `${FUNCTION_FAILED}: ${String(cause)}`, { cause });
}

/** A call ends with such an error, but what runs for long waits for the next token. */
export function isOfTokenFunction(error: TidelineError): boolean {
  return error.reason === "UNAUTHENTICATED" && error.message.includes(FUNCTION_FAILED);
}

/** Whether a worker, or a reader of changes, tries again. */
export function mayPass(error: unknown): boolean {
  return error instanceof TidelineError && (error.retryable || isOfTokenFunction(error));
}
