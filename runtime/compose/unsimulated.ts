/** Finds the settings of a stack that only Docker supports. A field that is not listed here is refused, rather than ignored. */
import { existsSync } from 'node:fs';
import { type Mount, type Project, type Service, unescaped } from './project.ts';

const simulatedFields = `build cap_add cap_drop command configs container_name depends_on deploy domainname entrypoint environment
  expose extra_hosts group_add healthcheck hostname image init links networks platform ports read_only restart scale secrets
  security_opt stdin_open tmpfs tty user volumes working_dir`;

/** These concern resources, the outside world, Compose itself, or a clean stop, none of which a simulated run has. */
const ineffectiveFields = `annotations attach blkio_config cgroup_parent cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period
  cpu_rt_runtime cpu_shares cpus cpuset develop dns dns_opt dns_search env_file extends label_file labels logging mac_address
  mem_limit mem_reservation mem_swappiness memswap_limit oom_kill_disable oom_score_adj pids_limit pre_stop profiles pull_policy
  pull_refresh_after shm_size stop_grace_period stop_signal storage_opt sysctls ulimits`;

/** hazards.ts refuses these in every runtime. */
const hazardousFields =
  'cgroup device_cgroup_rules devices external_links gpus models privileged provider use_api_socket userns_mode uts';

const knownFields = new Set(
  [simulatedFields, ineffectiveFields, hazardousFields].flatMap((names) => names.split(/\s+/)),
);

/** The first three are Docker's defaults, and the others are hazards. */
const knownNamespace = /^(?:bridge|private|shareable|host|container:.*)$/;

function unsimulatedIn(service: Service): readonly string[] {
  const fields = Object.entries(service).flatMap(([field, value]) => {
    if (knownFields.has(field) || field.startsWith('x-')) return [];
    if (typeof value !== 'string') return field;
    return knownNamespace.test(value) ? [] : `${field}: ${value}`;
  });
  return [...fields, ...(service.volumes ?? []).flatMap(unsimulatedInMount)];
}

function unsimulatedInMount({ type, target, source = '', volume }: Mount): readonly string[] {
  if (!['bind', 'volume', 'tmpfs', 'npipe'].includes(type)) return [`a mount of the type ${type} at ${target}`];
  if (volume?.subpath) return [`a subpath of the volume ${source}`];
  const isOfKernel = [source, target].some((path) => /^\/(?:proc|sys|\.ftest)(?:\/|$)/.test(path));
  return isOfKernel ? [`a mount of the kernel's files at ${target}`] : [];
}

function missingFilesOf(project: Project, kind: 'secrets' | 'configs'): readonly string[] {
  const used = Object.values(project.services).flatMap((service) => service[kind]?.map(({ source }) => source) ?? []);
  return [...new Set(used)].flatMap((name) => {
    const { external, file } = project[kind]?.[name] ?? {};
    if (external) return `${name} in ${kind} is external: give it a file`;
    return file === undefined || existsSync(unescaped(file))
      ? []
      : `${name} in ${kind} needs the file ${file}, which does not exist`;
  });
}

/** Returns one sentence for each setting. */
export const unsimulatedSettingsOf = (project: Project): readonly string[] => [
  ...Object.entries(project.services).flatMap(([name, service]) =>
    unsimulatedIn(service).map((setting) => `service ${name} has ${setting}, which needs --runtime docker`),
  ),
  ...missingFilesOf(project, 'secrets'),
  ...missingFilesOf(project, 'configs'),
];

/** These ineffective fields can change what a program does under faults. */
const notableFields = ['dns_search', 'mem_limit', 'pids_limit', 'sysctls', 'ulimits'];

/** Returns a sentence if the stack has any of those, or a volume in memory. */
export function describeIgnoredSettings({ services, volumes = {} }: Project): string | undefined {
  const fields = Object.entries(services).flatMap(([name, service]) =>
    notableFields.filter((field) => field in service).map((field) => `${field} of ${name}`),
  );
  const inMemory = Object.keys(volumes).filter((name) => volumes[name]?.driver_opts?.type === 'tmpfs');
  const all = [...fields, ...inMemory.map((name) => `the type of the volume ${name}`)];
  return all.length === 0 ? undefined : `The simulator ignores these settings: ${all.join(', ')}.`;
}
