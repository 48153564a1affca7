/** Finds the settings through which a stack could reach the user's data or machine. */
import { existsSync, statSync } from 'node:fs';
import { type Mount, type Project, type Service, unescaped } from './project.ts';

/** Returns one sentence for each setting that ftest refuses. */
export function hazardsOf({ services, volumes = {}, networks = {} }: Project): readonly string[] {
  return [
    ...Object.entries(services).flatMap(([name, service]) => [
      ...hazardsIn(service).map((hazard) => `service ${name} ${hazard}`),
      ...(service.pre_start ?? []).flatMap(hazardsIn).map((hazard) => `a pre_start hook of ${name} ${hazard}`),
    ]),
    ...Object.entries(volumes).flatMap(([name, { external, driver = 'local', driver_opts: options }]) => {
      if (external) return `volume ${name} is external, so it may hold your data`;
      if (driver !== 'local') return `volume ${name} uses the driver ${driver}, which may store it outside the run`;
      if (options?.device === undefined || options.type === 'tmpfs') return [];
      return `volume ${name} is bound to ${options.device} through driver_opts`;
    }),
    ...Object.entries(networks).flatMap(([name, { external }]) =>
      external ? `network ${name} is external, so it may connect to your other containers` : [],
    ),
  ];
}

const namespaces = ['network_mode', 'pid', 'ipc', 'uts', 'userns_mode', 'cgroup'];

/** Capabilities that act on the machine instead of the container. */
const machineCapability = /^(?:CAP_)?(?:ALL|SYS_MODULE|SYS_RAWIO|SYS_TIME|SYS_BOOT)$/i;

function hazardsIn(service: Service): readonly string[] {
  const { build, deploy, volumes = [], volumes_from = [], cap_add = [], post_start = [], pre_stop = [] } = service;
  const has = (field: string): boolean => [service[field] ?? []].flat().some(Boolean);
  const when = (condition: unknown, hazard: string): readonly string[] => (condition ? [hazard] : []);
  return [
    ...when(
      [service, build, ...post_start, ...pre_stop].some((part) => part?.privileged),
      'is privileged',
    ),
    ...cap_add.filter((name) => machineCapability.test(name)).map((name) => `adds the capability ${name}`),
    ...namespaces.flatMap((field) =>
      when(/^(?:host$|container:)/.test(String(service[field])), `has ${field}: ${service[field]}`),
    ),
    ...when(
      ['devices', 'device_cgroup_rules', 'gpus'].some(has) || deploy?.resources?.reservations?.devices?.length,
      'uses devices of the machine',
    ),
    ...when(has('use_api_socket'), 'mounts the Docker socket'),
    ...when(has('external_links'), 'links to containers outside the stack'),
    ...when(has('provider') || has('models'), 'relies on a provider outside the stack'),
    ...volumes_from.filter((from) => from.startsWith('container:')).map((from) => `mounts the volumes of ${from}`),
    ...volumes.flatMap(hazardsOfMount),
  ];
}

/** A read-only mount still gives full access to a socket or a device. */
function hazardsOfMount({ type, source = '' }: Mount): readonly string[] {
  if (type !== 'bind' && type !== 'npipe') return [];
  const path = unescaped(source);
  if (/docker(?:\.sock|_engine)$/.test(path)) return ['mounts the Docker socket'];
  const stats = existsSync(path) ? statSync(path) : undefined;
  const isSpecial = stats?.isSocket() || stats?.isBlockDevice() || stats?.isFIFO() || type === 'npipe';
  const holdsSockets = /^\/(?:var\/?)?$|^\/(?:var\/)?run(?:\/|$)|^\/dev(?:\/(?!null$|u?random$|zero$)|$)/.test(path);
  return isSpecial || holdsSockets ? [`mounts ${path}, which gives access to sockets or devices of the machine`] : [];
}
