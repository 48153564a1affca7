/** Chooses the environment in which a Rails application runs. */
import type { ProjectFiles } from './files.ts';

const deploymentSetting = /^\s*config\.(?:(?:force_ssl|require_master_key) *=(?! *false)|assets\.compile *= *false)/m;

/**
 * Whether `production` works in a checkout, and has no credentials of a real deployment. It is preferred, because
 * `development` watches files, and loads the code during requests.
 */
export const canRunAsProduction = (files: ProjectFiles): boolean =>
  files.has('config/environments/production.rb') &&
  !deploymentSetting.test(files.text('config/environments/production.rb')) &&
  !/\bpropshaft\b/.test(files.text('Gemfile')) &&
  // DATABASE_URL replaces neither an explicit URL nor the address of a second database.
  !/^\s*(?:url|primary):/m.test(files.text('config/database.yml')) &&
  files.find(/^config\/.*\.yml\.enc$/) === undefined;
