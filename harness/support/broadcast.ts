/** Carries messages for the user from runs that have no observer, such as those of a search, on any thread of this process. */

export interface Broadcast {
  readonly type: 'notice' | 'warning';
  readonly message: string;
}

const channelName = 'ftest.messages';

export function broadcast(type: Broadcast['type'], message: string): void {
  const channel = new BroadcastChannel(channelName);
  channel.postMessage({ type, message: message.trimEnd() } satisfies Broadcast);
  channel.close();
}

/** Passes on each distinct message of the given types, until the returned function is called. */
export function receiveBroadcasts(
  types: readonly Broadcast['type'][],
  receive: (event: Broadcast) => unknown,
): () => void {
  const seen = new Set<string>();
  const channel = new BroadcastChannel(channelName);
  channel.onmessage = ({ data }: { readonly data: Broadcast }) => {
    if (types.includes(data.type) && !seen.has(data.message)) receive(data);
    seen.add(data.message);
  };
  return () => channel.close();
}
