const lastTurns = new Map<string, Promise<unknown>>();

/** Runs this thread's loads from one source in sequence, so that services that share an image unpack it only once. */
export async function inTurn<Result>(source: string, load: () => Promise<Result>): Promise<Result> {
  const turn = (lastTurns.get(source) ?? Promise.resolve()).then(load, load);
  lastTurns.set(source, turn);
  try {
    return await turn;
  } finally {
    if (lastTurns.get(source) === turn) lastTurns.delete(source);
  }
}
