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

/** Settles as the promise does, or rejects earlier with the signal's reason. */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    promise
      .then(resolve, reject)
      .finally(forward(signal, { abort: reject }))
      .catch(reject);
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
  let detach = (): void => undefined;
  try {
    return await new Promise<T>((resolve, reject) => {
      timer = setTimeout(begin(resolve, reject), ms);
      detach = forward(signal, { abort: reject });
    });
  } finally {
    clearTimeout(timer);
    detach();
  }
}

type Follower = Pick<AbortController, "abort">;

/** One listener serves all calls that share a signal. Node.js warns of the eleventh, and walks all to add one. */
const followers = new WeakMap<AbortSignal, Set<Follower>>();

function abortFollowers(this: AbortSignal): void {
  for (const controller of followers.get(this) ?? []) controller.abort(this.reason);
}

/** Aborts the controller when the signal does. Returns the function that ends this. */
export function forward(signal: AbortSignal | undefined, controller: Follower): () => void {
  if (!signal) return () => undefined;
  if (signal.aborted) controller.abort(signal.reason);
  const controllers = followers.get(signal) ?? new Set();
  if (controllers.size === 0) signal.addEventListener("abort", abortFollowers);
  followers.set(signal, controllers.add(controller));
  return () => {
    controllers.delete(controller);
    if (controllers.size === 0) signal.removeEventListener("abort", abortFollowers);
  };
}

const LEFT = Symbol("the reader has left");

/**
 * A generator whose `return` and `throw` also end a waiting `next`. A plain one puts them off until its next item,
 * so the tail of a quiet timeline would outlive the stream or subscription that has read it.
 */
export function interruptible<T>(
  outer: AbortSignal | undefined,
  open: (signal: AbortSignal) => AsyncGenerator<T, void>,
): AsyncGenerator<T, void> {
  const stop = new AbortController();
  const generator = (async function* () {
    const detach = forward(outer, stop);
    try {
      yield* open(stop.signal);
    } catch (error) {
      if (error !== LEFT) throw error;
    } finally {
      detach();
    }
  })();
  for (const name of ["return", "throw"] as const) {
    const leave = generator[name].bind(generator);
    generator[name] = (value: undefined) => {
      stop.abort(LEFT);
      return leave(value);
    };
  }
  return generator;
}
