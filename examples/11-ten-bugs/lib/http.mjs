import { createServer } from 'node:http';

/** Serves handlers by method and path. A handler gets the query parameters, and returns a JSON value or false for 409. */
export function serve(routes) {
  createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, 'http://localhost');
    try {
      const result = await routes[`${request.method} ${pathname}`](Object.fromEntries(searchParams));
      response.writeHead(result === false ? 409 : 200).end(JSON.stringify(result ?? null));
    } catch (error) {
      console.error(error.message);
      response.writeHead(503).end();
    }
  }).listen(process.env.PORT);
}
