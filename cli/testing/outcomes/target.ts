import { fileURLToPath } from 'node:url';

const command = ['node', fileURLToPath(new URL('service.cjs', import.meta.url))];

/** Returns a plan that runs service.cjs. */
export const servicePlan = (port: number | undefined, variables: Record<string, string> = {}) => ({
  command,
  environment: { PORT: String(port), ...variables },
});
