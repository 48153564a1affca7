// biome-ignore-all lint/suspicious/noTemplateCurlyInString: they are Compose's variables.
/** Tests the plans that valid compose files produce, and the errors for invalid or unsafe ones. */
import { Buffer } from 'node:buffer';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { errorWith, mentioning } from '../../../dev/testing/error-with.ts';
import { expectValid } from '../../../dev/testing/verdicts.ts';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import {
  defaultNodeCountOf,
  type Placement,
  type ServerDefinition,
} from '../../../harness/systems/server-definition.ts';
import { withKind } from '../../../harness/systems/target-kind.ts';
import { checkPlan, completeTarget } from '../../../harness/systems/validate-target.ts';
import { etcd } from '../../../targets/real/etcd/system.ts';
import { findProgram } from '../../installed.ts';
import { whyNoDocker } from '../../testing/docker.ts';
import { type RealRun, runUntil } from '../../testing/run-until.ts';
import { type ComposeOptions, type Composition, composePlans, fromCompose } from './compose.ts';
import { interpolate } from './compose-text.ts';
import { connectEngine } from './engine.ts';
import { ensureImageOf } from './image-sources.ts';
import { dockerRuntime } from './runtime.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-compose-'));
afterAll(() => rmSync(folder, { recursive: true }));

function fileOf(text: string): string {
  const file = join(folder, 'docker-compose.yml');
  writeFileSync(file, text);
  return file;
}

const compose = (text: string, options: ComposeOptions = {}): Composition => composePlans(fileOf(text), options);

/** Parses a file with one service that has these extra lines. */
const one = (lines: string, options: ComposeOptions = {}) => {
  const { nodes, notes } = compose(`services:\n  a:\n    image: i\n${lines.replace(/^/gm, '    ')}\n`, options);
  return { ...nodes[0]!, notes };
};

describe("a compose file's encoding", () => {
  const text = 'services: {a: {image: i, command: [echo, "Grüße"], environment: {BIG: 12345678901234567890, N: 7}}}';
  const planOf = (content: Buffer) => {
    const file = join(folder, 'saved.yml');
    writeFileSync(file, content);
    return composePlans(file).nodes[0]!.plan;
  };

  test.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le')],
  ])('may be %s, and large integers keep all their digits', (_, content) => {
    const plan = planOf(content);
    expect(plan.command).toEqual(['echo', 'Grüße']);
    expect(plan.environment).toMatchObject({ BIG: '12345678901234567890', N: '7' });
  });

  test('may not be a legacy code page', () => {
    expect(() => planOf(Buffer.from(text, 'latin1'))).toThrow(errorWith('invalid-value', 'saved.yml', 'UTF-8'));
  });
});

/** Expects a one-line SpecError that matches `expected`. */
function expectRefusal(act: () => unknown, expected: Error): void {
  expect(act).toThrow(SpecError);
  expect(act).toThrow(expected);
  expect(act).not.toThrow('\n');
}

describe('a compose file', () => {
  test('produces one node for each service, in file order', () => {
    const { nodes, notes } = compose(
      `
version: "3.9"
name: kv
x-common: &common
  image: registry.example/kv:\${KV_TAG:-1.2}
  environment: &environment
    PEERS: first,second
    VERBOSE: true
    RETRIES: 3
    PASSED:
    NOT_SET:
services:
  first:
    <<: *common
    command: ["--id", "1", "--sync"]
    entrypoint: /bin/kv "--data dir" '/var/lib/kv'
    ports: ["8080:80", "127.0.0.1:9000-9001:90-91/tcp", 443, {target: 7000, published: 1}, "53:53/udp"]
    expose: ["2380", 80]
    volumes:
      - first-data:/var/lib/kv
      - /cache/
      - { type: volume, source: logs, target: /logs }
    user: 1000:1000
    working_dir: /srv
    depends_on: [second]
    restart: always
    healthcheck: { test: ["CMD-SHELL", "true"] }
    networks: { back: { aliases: [leader] } }
    container_name: kv-1
    privileged: false
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    deploy: { replicas: 1, resources: { limits: { memory: 1g } } }
  second:
    build: { context: ./kv, dockerfile: docker/Dockerfile }
    environment: ["A=b=c", PASSED, NOT_SET, "EMPTY="]
    user: 0
  tool:
    image: tool
    profiles: [debug]
networks:
  back:
volumes:
  first-data:
  logs: { driver: local, labels: [a=b] }
`,
      { variables: { PASSED: 'yes' } },
    );
    expect(nodes).toEqual([
      {
        id: 'n1',
        service: 'first',
        plan: {
          image: { image: 'registry.example/kv:1.2' },
          entrypoint: ['/bin/kv', '--data dir', '/var/lib/kv'],
          command: ['--id', '1', '--sync'],
          environment: { PEERS: 'first,second', VERBOSE: 'true', RETRIES: '3', PASSED: 'yes' },
          user: '1000:1000',
          workingFolder: '/srv',
          volumes: ['/var/lib/kv', '/cache', '/logs'],
        },
        ports: [80, 90, 91, 443, 7000, 2380],
        hostNames: ['first', 'kv-1', 'leader'],
      },
      {
        id: 'n2',
        service: 'second',
        plan: {
          image: { dockerfile: join(folder, 'kv/docker/Dockerfile'), context: join(folder, 'kv') },
          environment: { A: 'b=c', PASSED: 'yes', EMPTY: '' },
          user: '0',
          volumes: [],
        },
        ports: [],
        hostNames: ['second'],
      },
    ]);
    for (const { plan } of nodes) checkPlan('kv', plan);
    expect(notes).toEqual([
      mentioning('first', 'depends_on'),
      mentioning('first', 'restart'),
      mentioning('first', 'healthcheck'),
      mentioning('first', 'cap_drop'),
      mentioning('first', 'networks'),
      mentioning('first', 'deploy.resources'),
      mentioning('53:53/udp'),
    ]);
  });

  test('can be limited to a list of services, which sets the order of the nodes', () => {
    const text = 'services: {a: {image: x}, b: {image: y, profiles: p}, c: {image: z, privileged: true}}';
    const { nodes } = compose(text, { services: ['b', 'a'] });
    expect(nodes.map(({ id, service }) => [id, service])).toEqual([
      ['n1', 'b'],
      ['n2', 'a'],
    ]);
    expectRefusal(() => compose(text, { services: ['aa'] }), errorWith('unknown-name', 'aa', 'did you mean'));
    expectRefusal(() => compose(text, { services: ['a', 'a'] }), errorWith('invalid-value', 'duplicates'));
    expectRefusal(() => compose(text, { services: [] }), errorWith('invalid-value', 'at least one'));
    expectRefusal(() => compose('services: {b: {image: y, profiles: [p]}}'), errorWith('missing-value', 'profile'));
  });

  test('provides the fields for defineTarget and warns about ignored settings', () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const file = fileOf(
      'services: {a: {image: x, ports: ["1:10"], restart: always}, b: {image: y, ports: ["2:10", "3:11"]}}',
    );
    const { sizes, clientPorts, clientPortsOf, plan, hostNames } = fromCompose(file);
    expect([sizes, clientPorts]).toEqual([[2], [10, 11]]);
    const placement: Placement = { id: 'n2', address: '192.0.2.2', members: [], options: {} };
    expect(plan(placement).image).toEqual({ image: 'y' });
    expect([clientPortsOf('n1'), clientPortsOf('n2')]).toEqual([[10], [10, 11]]);
    expect(hostNames('n1')).toEqual(['a']);
    expect(() => plan({ ...placement, id: 'n3' })).toThrow(errorWith('unknown-name', 'n3'));
    expect(warn).toHaveBeenCalledExactlyOnceWith(mentioning('service a', 'restart'), 'ComposeWarning');
    warn.mockRestore();
  });

  test('may have an empty entrypoint, a one-word command, and numbers as arguments', () => {
    expect(one('entrypoint: []\ncommand: serve').plan).toMatchObject({ entrypoint: [], command: ['serve'] });
    expect(one('command: [run, 1, true]').plan.command).toEqual(['run', '1', 'true']);
    expect(one('command:').plan).not.toHaveProperty('command');
  });

  test.each([
    ['read_only: true', ['read_only']],
    ['cap_drop: [ALL]', ['cap_drop', 'NET_RAW']],
    ['init: true', ['init']],
    ['volumes: [{type: volume, target: /x, read_only: true}]', ['read_only', '/x']],
    ['volumes: [{type: volume, target: /x, volume: {nocopy: true}}]', ['nocopy', '/x']],
  ])('causes a warning that %s is ignored', (lines, values) => {
    expect(one(lines).notes).toEqual([mentioning('service a', ...values)]);
  });

  test("causes warnings for ignored modes in a volume's short form", () => {
    const { notes } = compose('services: {a: {image: x, volumes: ["v:/x:ro,nocopy"]}}\nvolumes: {v: }');
    expect(notes).toHaveLength(2);
    const usual = compose('services: {a: {image: x, volumes: ["v:/x:rw,z"]}}\nvolumes: {v: }');
    expect(usual.notes).toEqual([]);
  });

  test('causes no warnings for default values', () => {
    expect(one('read_only: false\ninit: false\ncap_drop: []').notes).toEqual([]);
    expect(one('volumes: [{type: volume, target: /x, read_only: false, volume: {nocopy: false}}]').notes).toEqual([]);
  });

  test('takes variables from process.env and warns about unset ones', () => {
    vi.stubEnv('FTEST_COMPOSE_TEST', 'seven');
    expect(one('command: $FTEST_COMPOSE_TEST').plan.command).toEqual(['seven']);
    vi.unstubAllEnvs();
    const { plan, notes } = one('command: [a, "${FTEST_NO_SUCH}", "$$x"]');
    expect(plan.command).toEqual(['a', '', '$x']);
    expect(notes).toEqual([mentioning('FTEST_NO_SUCH', 'not set')]);
  });

  test.each([
    ['privileged: true', 'unsupported', ['service a', 'privileged', 'not allowed']],
    ['network_mode: host', 'unsupported', ['network_mode', 'not allowed']],
    ['pid: host', 'unsupported', ['pid', 'not allowed']],
    ['ipc: host', 'unsupported', ['ipc', 'not allowed']],
    ['uts: host', 'unsupported', ['uts', 'not allowed']],
    ['userns_mode: host', 'unsupported', ['userns_mode', 'not allowed']],
    ['cap_add: [NET_ADMIN]', 'unsupported', ['cap_add', 'not allowed']],
    ['devices: ["/dev/sda:/dev/sda"]', 'unsupported', ['devices', 'not allowed']],
    ['security_opt: ["seccomp:unconfined"]', 'unsupported', ['security_opt', 'seccomp:unconfined']],
    ['security_opt: ["no-new-privileges:false"]', 'unsupported', ['security_opt', 'no-new-privileges:false']],
    ['sysctls: {net.ipv4.ip_forward: 1}', 'unsupported', ['sysctls', 'not allowed']],
    ['env_file: .env', 'unsupported', ['env_file', 'not allowed']],
    ['extends: {service: b}', 'unsupported', ['extends', 'not allowed']],
    ['volumes_from: [b]', 'unsupported', ['volumes_from', 'not allowed']],
    ['tmpfs: /run', 'unsupported', ['tmpfs', 'not allowed']],
    ['secrets: [s]', 'unsupported', ['secrets', 'not allowed']],
    ['links: [b]', 'unsupported', ['links', 'not allowed']],
    ['hostname: db', 'unsupported', ['hostname', '"db"', 'n1']],
    ['scale: 3', 'unsupported', ['scale']],
    ['deploy: {replicas: 2}', 'unsupported', ['replicas']],
    ['deploy: {mode: global}', 'unsupported', ['one node']],
    ['runtime: sysbox', 'unsupported', ['runtime']],
    ['develop: {}', 'unsupported', ['develop']],
    ['volumes: ["./data:/data"]', 'unsupported', ['bind mount']],
    ['volumes: ["/var/run/docker.sock:/var/run/docker.sock"]', 'unsupported', ['bind mount']],
    ['volumes: ["~/x:/x"]', 'unsupported', ['bind mount']],
    ['volumes: ["../x:/x:ro"]', 'unsupported', ['bind mount']],
    ['volumes: [{type: bind, source: /, target: /x}]', 'unsupported', ['a bind']],
    ['volumes: [{type: tmpfs, target: /x}]', 'unsupported', ['a tmpfs']],
    ['volumes: ["data:/x"]', 'unknown-name', ['volume', '"data"']],
    ['volumes: ["data"]', 'invalid-value', ['"data"', 'absolute']],
    ['volumes: [{type: volume, target: /x, volume: {subpath: y}}]', 'unsupported', ['volume.subpath', '/x']],
    ['volumes: [{type: volume, target: /x, bind: {}}]', 'unsupported', ['a: bind', '/x']],
    ['volumes: ["data:/x:w"]', 'unsupported', ['mode w', '"data:/x:w"']],
    ['ports: ["x"]', 'invalid-value', ['"x"', 'port']],
    ['ports: ["0"]', 'invalid-value', ['"0"', 'port']],
    ['ports: ["1:70000"]', 'invalid-value', ['"1:70000"', 'port']],
    ['ports: ["5-3"]', 'invalid-value', ['"5-3"', 'port']],
    ['ports: ["80/sctp"]', 'invalid-value', ['"80/sctp"', 'port']],
    ['environment: {A: [1]}', 'invalid-value', ['environment']],
    ['environment: ["=x"]', 'invalid-value', ['environment']],
    ['command: {a: b}', 'invalid-value', ['command']],
    ['command: "a \'b"', 'invalid-value', ["a 'b", 'unclosed']],
    ['command: "${A:?is needed}"', 'missing-value', ['variable A', 'is needed']],
    ['command: "${A"', 'invalid-value', ['"${A"', '$$']],
    ['build: {context: ., args: {A: b}}', 'unsupported', ['build.args']],
    ['build: https://example.com/x.git', 'unsupported', ['https://example.com/x.git']],
    ['build: git@example.com:x.git', 'unsupported', ['git@example.com:x.git']],
    ['build: {context: [1]}', 'invalid-value', ['build', '[1]']],
    ['user: [1]', 'invalid-value', ['user', '[1]']],
  ] as const)('is rejected if a service has %s', (lines, code, values) => {
    expectRefusal(() => one(lines, { variables: {} }), errorWith(code, ...values));
  });

  test.each([
    ['', 'invalid-value', ['mapping', 'services']],
    ['[]', 'invalid-value', ['mapping', 'services']],
    ['a: b: c', 'invalid-value', ['YAML']],
    ['services: {a: {image: x}, a: {image: y}}', 'invalid-value', ['YAML']],
    ['services: {a: !reset null}', 'invalid-value', ['YAML']],
    ['a: &a [x, x]\nb: &b [*a, *a]\nx-c: *nothing', 'invalid-value', ['YAML']],
    ['services:', 'missing-value', ['no services']],
    ['services: {}', 'missing-value', ['no services']],
    ['services: {a: x}', 'invalid-value', ['service a', 'mapping']],
    ['services: {a: {}}', 'missing-value', ['service a', 'image', 'build']],
    ['services: {a: {image: x}}\ninclude: [b.yml]', 'unsupported', ['include']],
    ['services: {a: {image: x}}\nsecrets: {s: {file: x}}', 'unsupported', ['secrets']],
    ['services: {n2: {image: x}, b: {image: y}}', 'conflict', ['name n2']],
    ['services: {a: {image: x}, b: {image: y, container_name: a}}', 'conflict', ['name a']],
    [
      'services: {a: {image: x, volumes: ["v:/x"]}, b: {image: y, volumes: ["v:/x"]}}\nvolumes: {v: }',
      'conflict',
      ['volume v'],
    ],
    ['services: {a: {image: x, volumes: ["v:/x"]}}\nvolumes: {v: {external: true}}', 'unsupported', ['external']],
    ['services: {a: {image: x, volumes: ["v:/x"]}}\nvolumes: {v: {driver: nfs}}', 'unsupported', ['driver']],
    [
      'services: {a: {image: x, volumes: ["v:/x"]}}\nvolumes: {v: {driver_opts: {device: /}}}',
      'unsupported',
      ['driver_opts'],
    ],
    ['services: {a: {image: x, volumes: ["toString:/x"]}}', 'unknown-name', ['toString']],
  ] as const)('is rejected if it is invalid or unsupported: %s', (text, code, values) => {
    expectRefusal(() => compose(text), errorWith(code, ...values));
  });

  test('is named in the error if it cannot be read', () => {
    expectRefusal(() => composePlans(join(folder, 'none.yml')), errorWith('file-access', 'none.yml'));
  });

  test('is rejected if its aliases expand exponentially', () => {
    const levels = Array.from({ length: 12 }, (_, i) => {
      const items =
        i === 0
          ? 'x'
          : Array(10)
              .fill(`*l${i - 1}`)
              .join(', ');
      return `x-${i}: &l${i} [${items}]`;
    });
    expectRefusal(() => compose(`${levels.join('\n')}\nservices: {a: {image: x}}`), errorWith('invalid-value', 'YAML'));
  });
});

describe('variables', () => {
  const variables = { A: 'a', EMPTY: '', 'B C': 'no' };
  test.each([
    ['x', 'x'],
    ['$A-${A}_$$A', 'a-a_$A'],
    ['${A:-d}${EMPTY:-d}${NONE:-d}', 'add'],
    ['${A-d}|${EMPTY-d}|${NONE-d}', 'a||d'],
    ['${A:+d}|${EMPTY:+d}|${NONE:+d}', 'd||'],
    ['${A+d}|${EMPTY+d}|${NONE+d}', 'd|d|'],
    ['${NONE:-${EMPTY:-$A}b}c', 'abc'],
    ['${A:?no}${EMPTY?no}', 'a'],
    ['${NONE:-}', ''],
    ['$1', undefined],
    ['a $', undefined],
    ['${A:-b', undefined],
    ['${}', undefined],
    ['${A b}', undefined],
    ['${EMPTY:?no}', undefined],
    ['${NONE?no}', undefined],
  ])('in %s', (text, expected) => {
    const act = () => interpolate(text, variables, () => {});
    if (expected === undefined) expect(act).toThrow(SpecError);
    else expect(act()).toBe(expected);
  });
});

const composed = (system: ServerDefinition, nemesis: readonly string[], until: RealRun['until']) =>
  runUntil(system, {
    runtime: () => dockerRuntime({ program: 'none' }),
    spec: { runtime: 'docker', nodes: defaultNodeCountOf(withKind(system)), nemesis },
    until,
  });

test.skipIf(whyNoDocker !== undefined)(
  'each service is probed for readiness on its own port, even after a kill',
  async () => {
    const { docker } = await connectEngine();
    const programs = [{ name: 'node', debianPackage: 'nodejs' }];
    const image = await ensureImageOf(docker, { programs }, () => {});
    const service = (port: number): string => `
    image: ${image.name}
    command: [node, -e, "require('http').createServer((req, res) => res.end()).listen(${port})"]
    expose: [${port}]`;
    const file = fileOf(`services:\n  a:${service(7001)}\n  b:${service(7002)}\n`);
    const asked = new Set<string>();
    const system = completeTarget({
      ...fromCompose(file),
      name: 'composed',
      defaultWorkload: 'echo',
      clients: {
        echo: ({ endpoint: { node, host, ports } }) => ({
          async invoke({ value }, signal) {
            const { ok } = await fetch(`http://${host}:${ports[node === 'n1' ? 7001 : 7002]}`, { signal });
            if (ok) asked.add(node);
            return { type: 'ok', value };
          },
          close() {},
        }),
      },
    });
    const { valid, checkers } = await composed(system, ['kill'], (seen) => asked.size === 2 && seen.faults('kill'));
    expectValid({ valid, checkers });
  },
);

test.skipIf(whyNoDocker !== undefined || findProgram('etcd') === undefined)(
  'the services of a compose file resolve each other by name and form a cluster that tolerates faults',
  async () => {
    const { docker } = await connectEngine();
    const programs = [{ name: 'etcd', debianPackage: 'etcd-server' }];
    const image = await ensureImageOf(docker, { programs }, () => {});
    const names = ['alpha', 'beta', 'gamma'];
    const lines = names.map(
      (name) => `
  ${name}:
    image: \${ETCD_IMAGE:?must be named}
    entrypoint: etcd
    command: >-
      --name ${name} --data-dir /var/lib/etcd/data --initial-cluster $PEERS
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://${name}:2379
      --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://${name}:2380
    ports: ["2379"]
    volumes: ["/var/lib/etcd"]`,
    );
    const variables = {
      ETCD_IMAGE: image.name,
      PEERS: names.map((name) => `${name}=http://${name}:2380`).join(','),
    };
    const system = completeTarget({
      ...fromCompose(fileOf(`services:${lines.join('')}`), { variables }),
      name: 'composed',
      defaultWorkload: 'register',
      clients: { register: etcd.clients.register! },
      settled: etcd.settled!,
    });
    const nemesis = ['partition', 'kill'];
    const { valid, checkers } = await composed(system, nemesis, (seen) => seen.served && seen.faults(...nemesis));
    expectValid({ valid, checkers });
  },
);
