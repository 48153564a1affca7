/** The servers and schedulers whose behaviour `races` must know in advance. Job queues are described in `queues/`. */

interface KnownProgram {
  readonly name: string;
  /** Matches the executable of a server that only passes requests on. */
  readonly proxyCommand?: RegExp;
  /** Matches a process title of a server that replaces a worker process which has been silent for a while. */
  readonly watchdogTitle?: RegExp;
  /** Matches the files of a scheduler for Node.js that drops a run whose second has passed. */
  readonly strictSchedulerFile?: RegExp;
}

/** Apache does not count as a proxy, because it often runs the application itself. */
const knownPrograms: readonly KnownProgram[] = [
  { name: 'Caddy', proxyCommand: /(?:^|\/)caddy$/ },
  { name: 'Envoy', proxyCommand: /(?:^|\/)envoy$/ },
  { name: 'HAProxy', proxyCommand: /(?:^|\/)haproxy$/ },
  { name: 'nginx', proxyCommand: /(?:^|\/)nginx$/ },
  { name: 'Traefik', proxyCommand: /(?:^|\/)traefik$/ },
  { name: 'Gunicorn', watchdogTitle: /\bgunicorn\b/ },
  { name: 'Pitchfork', watchdogTitle: /\bpitchfork\b/ },
  { name: 'Puma', watchdogTitle: /puma: cluster/ },
  { name: 'Unicorn', watchdogTitle: /\bunicorn(?:_rails)?\b/ },
  { name: 'cron', strictSchedulerFile: /\/node_modules\/cron\// },
  { name: 'node-cron', strictSchedulerFile: /\/node_modules\/node-cron\// },
];

/** Whether one of the texts matches that field of some program. */
export const matchesKnown = (field: Exclude<keyof KnownProgram, 'name'>, texts: readonly string[]): boolean =>
  knownPrograms.some(({ [field]: pattern }) => pattern !== undefined && texts.some((text) => pattern.test(text)));
