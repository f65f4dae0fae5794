// Waiting that a signal can end.

/** Settles as the promise does. It rejects earlier with the signal's reason, or with `late()` after so long. */
export function within<T>(promise: Promise<T>, ms: number, signal: AbortSignal, late: () => Error): Promise<T> {
  return race(signal, ms, (resolve, reject) => {
    promise.then(resolve, reject);
    return () => {
      reject(late());
    };
  });
}

export function sleep(ms: number, signal: AbortSignal): Promise<undefined> {
  return race(signal, ms, (resolve) => () => {
    resolve(undefined);
  });
}

/** @param begin returns what happens when the time is up */
async function race<T>(
  signal: AbortSignal,
  ms: number,
  begin: (resolve: (value: T) => void, reject: (reason: unknown) => void) => () => void,
): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let abort = (): void => undefined;
  try {
    return await new Promise<T>((resolve, reject) => {
      timer = setTimeout(begin(resolve, reject), ms);
      abort = () => {
        reject(signal.reason as Error);
      };
      if (signal.aborted) abort();
      signal.addEventListener("abort", abort);
    });
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", abort);
  }
}

/** Aborts the controller when the signal does. Returns the function that ends this. */
export function forward(signal: AbortSignal | undefined, controller: AbortController): () => void {
  const abort = () => {
    controller.abort(signal?.reason);
  };
  if (signal?.aborted) abort();
  signal?.addEventListener("abort", abort);
  return () => signal?.removeEventListener("abort", abort);
}
