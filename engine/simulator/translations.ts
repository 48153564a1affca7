import { translatedConfigFiles } from '../config/shared-translations.ts';

/** Translates the config file for the simulator threads that start later. This thread has already loaded the compiler. */
export async function translateForSimulators(): Promise<void> {
  const files = translatedConfigFiles();
  if (files.length > 0) (await import('../../runtime/sim/nodejs/programs/sources.ts')).translateConfigAhead(files);
}
