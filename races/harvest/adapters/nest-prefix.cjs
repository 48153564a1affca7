// Adds NestJS's global prefix and URI version to a replayed request. An application sets those in its main file, which tests skip.
// While it is tempting to serve each route at both paths, a middleware would then apply to only one, and it may take a lock.

/** An optional or a repeated part matches any rest of the path. */
function patternOf(path) {
  const [, fixed, rest] = /^([^*({?]*)(.*)$/s.exec(path);
  const source = fixed.replace(/[.+^$|[\]\\]/g, '\\$&').replace(/:\w+/g, '[^/]+');
  return new RegExp(`^${source.replace(/\/$/, '')}${rest === '' ? '/?$' : ''}`);
}

/** Changes only a request that matches no route of the server, but would without that route's prefix. */
function addPrefixes({ RequestMethod, NestApplication, RoutePathFactory }) {
  const routes = [];
  const { create } = RoutePathFactory.prototype;
  RoutePathFactory.prototype.create = function (metadata, method) {
    const paths = create.call(this, metadata, method);
    if (method === undefined) return paths;
    const [bare] = create.call(this, { ...metadata, globalPrefix: undefined, versioningOptions: undefined }, method);
    const suffix = bare === '/' ? '' : bare;
    for (const path of paths) {
      const prefix = path.endsWith(suffix) ? path.slice(0, path.length - suffix.length) : '';
      routes.push({ method: RequestMethod[method], prefix, served: patternOf(path), bare: patternOf(bare) });
    }
    return paths;
  };

  function addPrefix(request) {
    const [path] = request.url.split('?');
    const ofMethod = routes.filter(({ method }) => method === request.method || method === 'ALL');
    if (ofMethod.some(({ served }) => served.test(path))) return;
    request.url = (ofMethod.find(({ bare }) => bare.test(path))?.prefix ?? '') + request.url;
  }

  const { init } = NestApplication.prototype;
  NestApplication.prototype.init = function (...args) {
    this.getHttpServer()?.prependListener('request', addPrefix);
    return init.apply(this, args);
  };
}

module.exports = { addPrefixes };
