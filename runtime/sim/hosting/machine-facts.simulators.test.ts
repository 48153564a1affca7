import { expect, test } from 'vitest';
import { hasSupervisor, onMachines } from '../linux/testing/machines.ts';
import { unmodelledFeaturesOf } from '../machine/unmodelled.ts';
import { useCluster } from '../nodejs/testing/cluster.ts';

const { inCluster } = useCluster();

function printFacts() {
  const [fs, os] = [require('node:fs'), require('node:os')];
  const read = (name) => (fs.existsSync(`/proc/${name}`) ? fs.readFileSync(`/proc/${name}`, 'utf8') : null);
  const queries =
    'hostname release version cpus availableParallelism totalmem freemem loadavg networkInterfaces getPriority';
  const files = 'cpuinfo meminfo stat mounts sys/kernel/random/boot_id self/cgroup self/statm self/smaps interrupts';
  os.setPriority(5);
  fs.writeFileSync('own', '');
  const facts = {
    ...Object.fromEntries(queries.split(' ').map((name) => [name, os[name]()])),
    files: files.split(' ').map(read),
    uptimeMinutes: Math.floor(os.uptime() / 60),
    user: [os.userInfo().username, process.getuid(), process.getegid(), process.getgroups(), fs.statSync('own').uid],
    parent: [process.ppid, read('self/status').match(/^(PPid|Uid):.*/gm)],
    size: [process.memoryUsage.rss(), process.resourceUsage().maxRSS],
  };
  console.log(JSON.stringify(facts));
}

const reportedIn = (world) => world.stateOf(unmodelledFeaturesOf).all.map(({ feature }) => feature);

test.runIf(hasSupervisor)('a Node.js program sees the same machine through both front ends', async () => {
  const { result: native } = await onMachines(1, async (add, world) => {
    const { output } = await add().start(process.execPath, '-e', `(${printFacts})()`).ended;
    return { facts: JSON.parse(output), reported: reportedIn(world) };
  });
  let reported = [];
  const { n1 } = await inCluster(async (cluster) => {
    await cluster.n1.run(printFacts);
    reported = reportedIn(cluster.n1.machine.world);
  });
  expect({ facts: JSON.parse(n1.lines[0]), reported }).toEqual(native);
  expect(native).toMatchObject({ facts: { hostname: 'n1' }, reported: ['the file /proc/interrupts'] });
});
