import { defineConfig, defineTarget, HttpClient } from 'ftest';

function client({ endpoint }) {
  const http = new HttpClient(endpoint);
  return {
    async invoke({ f, key, value }, signal) {
      const { status, json } = await http.send('POST', '/op', { f, key, value }, signal);
      if (status !== 200) throw new Error(`status ${status}`);
      return json;
    },
    close: () => http.close(),
  };
}

const target = (name, workload, nodes, guarantees = []) =>
  defineTarget({
    name,
    defaultWorkload: workload,
    workloads: [workload],
    sizes: [nodes],
    clientPorts: [80],
    guarantees,
    plan: ({ id, ports, folder, members }) => ({
      command: ['node', `${name}.mjs`],
      environment: { ID: id, PORT: String(ports[80]), DATA: folder, HOSTS: members.map((m) => m.address).join() },
      volumes: [folder],
    }),
    clients: { [workload]: client },
  });

export default defineConfig({
  targets: [
    target('proper-lockfile', 'set', 1),
    target('aedes', 'queue', 3, [
      { property: 'total-queue', under: [] },
      { property: 'linearizable', under: 'never' },
    ]),
  ],
});
