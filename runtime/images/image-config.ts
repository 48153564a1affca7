/** Reads the defaults of containers from an image's configuration. */
import type { ImageConfig, ImageHealthCheck } from '../../harness/systems/unpacked-image.ts';
import { asFields, asNumber, asText, asTexts, type Fields } from './json-fields.ts';

const portMax = 65_535;

export function parseConfig(config: Fields): ImageConfig {
  const stopSignal = asText(config.StopSignal, 'StopSignal');
  return {
    entrypoint: asTexts(config.Entrypoint, 'Entrypoint'),
    command: asTexts(config.Cmd, 'Cmd'),
    environment: parseEnvironment(asTexts(config.Env, 'Env')),
    user: asText(config.User, 'User'),
    workingFolder: asText(config.WorkingDir, 'WorkingDir'),
    volumes: Object.keys(asFields(config.Volumes, 'Volumes')).sort(),
    ports: tcpPorts(Object.keys(asFields(config.ExposedPorts, 'ExposedPorts'))),
    ...(stopSignal === '' ? {} : { stopSignal }),
    ...(config.Healthcheck ? { healthCheck: parseHealthCheck(asFields(config.Healthcheck, 'Healthcheck')) } : {}),
  };
}

function parseEnvironment(assignments: readonly string[]): Record<string, string> {
  const pairs = assignments.flatMap((assignment) => {
    const at = assignment.indexOf('=');
    return at > 0 ? [[assignment.slice(0, at), assignment.slice(at + 1)]] : [];
  });
  return Object.fromEntries(pairs);
}

function tcpPorts(exposed: readonly string[]): number[] {
  const ports = exposed.map((port) => Number(/^(\d+)(?:\/tcp)?$/i.exec(port)?.[1]));
  return [...new Set(ports)].filter((port) => port > 0 && port <= portMax).sort((a, b) => a - b);
}

function parseHealthCheck(check: Fields): ImageHealthCheck {
  const numbers = ['Interval', 'Timeout', 'StartPeriod', 'StartInterval', 'Retries']
    .filter((key) => key in check)
    .map((key) => [key, asNumber(check[key], `Healthcheck.${key}`)]);
  return { ...(check.Test ? { Test: asTexts(check.Test, 'Healthcheck.Test') } : {}), ...Object.fromEntries(numbers) };
}
