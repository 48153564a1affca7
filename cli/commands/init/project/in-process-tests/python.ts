/** Finds the tests that use the test client of Django, Flask, FastAPI, or Starlette, and their runner. */
import { posix } from 'node:path';
import { testSettingsOf } from '../django-settings.ts';
import type { ProjectFiles } from '../files.ts';
import type { Language } from '../language.ts';
import { type Command, shellLineOf } from '../shell-commands.ts';

const testClient =
  /\b(?:django\.test|rest_framework\.test|django_webtest|django_db|flask_testing|TestClient|ASGITransport)\b|\.test_client\(|Client\(\s*app=/;
/** These plugins give each test a client, which no file of the project has to create. */
const clientPlugin = /^pytest-(?:django|flask)$/;
/** Django writes a tests.py for each new application, so an import does not prove that there is a test. */
const request = /\.(?:post|put|patch|submit)\(|client\.(?:get|delete)\(/;

const pytestConfigs = ['pytest.ini', '.pytest.ini', 'pyproject.toml', 'tox.ini', 'setup.cfg'];
const pytestSection = /^\[(?:tool:)?pytest\b[^\]]*\]\n(?:(?!\[).*\n?)*/m;
const settingsModule = /^[^#\n]*\bDJANGO_SETTINGS_MODULE["']?\s*[=,]\s*["']?([\w.]+)/m;

export function pythonTestsOf(files: ProjectFiles, language: Language): string | undefined {
  const paths = [...files.tests(/\.py$/), ...files.matching(/(?:^|\/)(?:tests?|conftest)\.py$/)];
  const has = (pattern: RegExp): boolean => paths.some((path) => pattern.test(files.text(path)));
  const hasPlugin = language.dependencies.some((name) => clientPlugin.test(name));
  if (!has(request) || !(hasPlugin || has(testClient))) return undefined;
  const python = (...args: Command): string => shellLineOf(language.localize(['python', ...args])!);

  const pytestConfig = pytestConfigs.map((path) => pytestConfigIn(files, path)).find((text) => text !== undefined);
  const conftests = paths.filter((path) => posix.basename(path) === 'conftest.py');
  const needsPytest = hasPlugin || pytestConfig !== undefined || conftests.length > 0 || has(/^(?:async )?def test_/m);
  const manage = files.find(/(?:^|\/)manage\.py$/, /django/i);
  if (manage !== undefined && !needsPytest) {
    // Django looks for tests in the working folder, and not in the folder of manage.py.
    const folder = posix.dirname(manage);
    const settings = testSettingsOf(files, manage);
    return python(manage, 'test', ...(settings ? [`--settings=${settings}`] : []), ...(folder === '.' ? [] : [folder]));
  }
  if (!needsPytest && !language.dependencies.includes('pytest')) return python('-m', 'unittest', ...discoveryOf(files));

  // The target sets this variable, which would otherwise replace the settings of the tests.
  const configs = [pytestConfig ?? '', ...conftests.map((path) => files.text(path))];
  const settings = configs.map((text) => settingsModule.exec(text)?.[1]).find(Boolean);
  const differs = settings !== undefined && settings !== files.capture(manage, settingsModule);
  return `${differs ? `DJANGO_SETTINGS_MODULE=${settings} ` : ''}${python('-m', 'pytest')}`;
}

/** Returns pytest's section of a file. From pyproject.toml it takes only the variables, as `NAME=VALUE` lines. */
function pytestConfigIn(files: ProjectFiles, path: string): string | undefined {
  if (path !== 'pyproject.toml') return pytestSection.exec(files.text(path))?.[0];
  const manifest = files.toml(path);
  const table = ['tool.pytest.ini_options', 'tool.pytest'].find((each) => manifest.has(each));
  if (table === undefined) return undefined;
  const settings = manifest.strings(`${table}.DJANGO_SETTINGS_MODULE`).map((name) => `DJANGO_SETTINGS_MODULE=${name}`);
  return [...settings, ...manifest.strings(`${table}.env`, `${table}.env.*`)].join('\n');
}

/** unittest does not look into a folder that is not a package. */
function discoveryOf(files: ProjectFiles): Command {
  const folder = ['tests', 'test'].find((name) => files.namesIn(name).length > 0 && !files.has(`${name}/__init__.py`));
  return folder === undefined ? [] : ['discover', '-s', folder];
}
