// Publishes 20 bursts of ten QoS 2 messages, and exits with 1 unless the subscriber receives all of them.
// A burst loses a message only if the broker reads several PUBREC packets at once.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Aedes } from 'aedes';
import mqtt from 'mqtt';

const server = createServer((await Aedes.createBroker()).handle).listen(0, '127.0.0.1');
await once(server, 'listening');
const connect = (clientId) => mqtt.connectAsync(`mqtt://127.0.0.1:${server.address().port}`, { clientId, clean: false });
const [publisher, subscriber] = [await connect('publisher'), await connect('subscriber')];
let received = 0;
await subscriber.on('message', () => received++).subscribeAsync('q', { qos: 2 });
for (let burst = 0; burst < 20; burst++) {
  await Promise.all(Array.from({ length: 10 }, (_, i) => publisher.publishAsync('q', String(i), { qos: 2 })));
  await sleep(100);
}
await sleep(3000);
console.log(`received ${received} of 200`);
process.exit(received === 200 ? 0 : 1);
