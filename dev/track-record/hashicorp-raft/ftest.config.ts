/** The store in main.go, which is built on hashicorp/raft. */
import * as ftest from 'ftest';

interface Status {
  readonly role: string;
  readonly term: number;
  readonly leader: string;
  readonly index: number;
  readonly hash: string;
}

async function call(endpoint: ftest.Endpoint, path: string, signal: AbortSignal): Promise<Status> {
  const http = new ftest.HttpClient(endpoint);
  return (await http.send('POST', path, {}, signal).finally(() => http.close())).json as Status;
}
const statuses = (all: ftest.Endpoint[], signal: AbortSignal) =>
  Promise.all(all.map((each) => call(each, '/status', signal)));

const open =
  (empty: unknown) =>
  ({ endpoint }: ftest.ClientSetting): ftest.SystemClient => {
    const http = new ftest.HttpClient(endpoint);
    return {
      async invoke({ f, key, value }, signal) {
        if (empty !== null && f === 'write') f = 'add'; // causal-reverse sends `write` to a set
        const out = (await http.send('POST', '/op', { f, key: key ?? null, value }, signal)).json as ftest.Outcome;
        return f === 'read' && out.type === 'ok' ? { ...out, value: out.value ?? empty } : out;
      },
      close: () => http.close(),
    };
  };

export default ftest.defineConfig({
  targets: [
    ftest.defineTarget({
      name: 'hraft',
      defaultWorkload: 'register',
      sizes: [3, 5],
      clientPorts: [80],
      peerPorts: [7000],
      raftTerms: true,
      tuningParameters: [
        { name: 'timeout', summary: 'milliseconds until an election', default: 1000, min: 50, max: 1000 },
        { name: 'threshold', summary: 'entries between snapshots', default: 8192, min: 5, max: 8192 },
        { name: 'trailing', summary: 'entries kept after a snapshot', default: 10240, min: 1, max: 10240 },
      ],
      plan: ({ address, folder, members, options }) => ({
        command: ['raft-store'],
        environment: {
          ME: address,
          DATA: folder,
          PEERS: members.map((m) => m.address).join(','),
          TIMEOUT: options.timeout!,
          THRESHOLD: options.threshold!,
          TRAILING: options.trailing!,
        },
        volumes: [folder],
      }),
      async status(endpoint, signal) {
        const { role, term } = await call(endpoint, '/status', signal);
        return { role, term, primary: role === 'leader' };
      },
      async settled(endpoints, signal) {
        const all = await statuses(endpoints, signal);
        return all.every((s) => s.leader !== '' && s.leader === all[0]?.leader && s.index === all[0]?.index);
      },
      digests: async (endpoints, signal) =>
        (await statuses(endpoints, signal)).map((s, i) => ({
          node: endpoints[i]!.node,
          position: `index ${s.index}`,
          digest: s.hash,
        })),
      operations: ['transfer', 'snapshot'].map((name) => ({
        name,
        summary: `Requests a ${name}.`,
        run: (endpoint, signal) => call(endpoint, `/${name}`, signal),
      })),
      clients: { register: open(null), set: open([]) },
    }),
  ],
});
