/** The origins of the requests that `races` uses. A search may combine several. */

/** A source is a part of each trial, so it names large data instead of containing it. */
export type RequestSource = { readonly kind: 'scenario'; readonly name: string } | { readonly kind: 'command' };

/** Returns a noun phrase such as `the scenario checkout`. */
export function describeSource(source: RequestSource): string {
  switch (source.kind) {
    case 'scenario':
      return `the scenario ${source.name}`;
    case 'command':
      return 'the test command';
  }
}
