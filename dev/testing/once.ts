/**
 * What several tests look at is made once for each argument, by the first that asks: so each of them can also run
 * alone.
 */
export function once<Argument, Result>(make: (argument: Argument) => Result): (argument: Argument) => Result {
  const made = new Map<Argument, Result>();
  return (argument) => {
    if (!made.has(argument)) made.set(argument, make(argument));
    return made.get(argument) as Result;
  };
}
