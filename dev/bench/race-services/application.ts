/** An HTTP server with several generated services. A request's path is `/SERVICE/PATH/ACTION`. */

import { createServer, type Server } from 'node:http';
import type { Connections } from './connections.ts';
import { generate } from './noise.ts';
import { patterns } from './patterns.ts';
import { redisService } from './redis-service.ts';
import type { Design, Service } from './service.ts';
import { sqlService } from './sql-service.ts';

export const serviceOf = (design: Design): Service =>
  design.database === 'redis' ? redisService(design) : sqlService(design);

export const requestOf = ({ name, path, pattern }: Design, action: string): { method: string; path: string } => ({
  method: patterns[pattern].actions[action]!.method,
  path: `/${name}/${path}/${action}`,
});

export function createApplication(designs: readonly Design[], connections: Connections): Server {
  return createServer(async ({ url = '' }, response) => {
    const [, name, , action = ''] = url.split('/');
    const design = designs.find((each) => each.name === name);
    if (design === undefined) return void response.writeHead(404).end();
    try {
      const isAccepted = await connections.use((connection) => serviceOf(design).perform(action, connection));
      response.writeHead(isAccepted ? 200 : 409, { 'content-type': 'application/json' });
      response.end(JSON.stringify(generate(design.noise)));
    } catch (error) {
      response.writeHead(500).end(String(error));
    }
  });
}
