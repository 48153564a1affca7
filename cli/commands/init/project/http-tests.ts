/** Finds tests that `races` can record, because they send real HTTP requests to a server that they do not start. */
import type { ProjectFiles } from './files.ts';
import type { Language } from './language.ts';
import { shellLineOf } from './shell-commands.ts';

const testName = /[._-](?:test|spec|e2e)\.\w+$|\btest_\w+\.py$|(?:Tests?|IT)\.\w+$/;

const httpClient =
  /\bfetch\(|\b(?:supertest|axios|pactum|RestAssured|HttpClient|Faraday|HTTParty|Net::HTTP|GuzzleHttp)\b|^(?:import|from) (?:\w+, *)*(?:requests|httpx)\b|\bhttp\.(?:Get|Post|NewRequest)/m;

/** Signs that a test calls the application in its own process, starts a copy of it, drives a browser, or fakes HTTP. */
const unrecordable =
  /getHttpServer|\.listen\(|TestClient|ASGITransport|app=|LiveServer|httptest|SpringBootTest|QuarkusTest|(?:test|rails)_helper|SystemTestCase|playwright|\bcy\.|mock|\bnock\b|\bstub|(?:from |require\()['"][./]+(?:src\/)?(?:app|server|index)\b/i;

const serverAddress = /FTEST_URL|http:\/\/(?:localhost|127\.0\.0\.1):/;

/** Returns the shell command that runs those tests. */
export function httpTestsOf(files: ProjectFiles, language: Language): string | undefined {
  const candidates = files.tests(language.sourcePath).filter((path) => !unrecordable.test(files.text(path)));
  const hasAddress = (path: string): boolean => serverAddress.test(files.text(path));
  const hasSharedAddress = candidates.some((path) => !testName.test(path) && hasAddress(path));
  const tests = candidates.filter(
    (path) => testName.test(path) && httpClient.test(files.text(path)) && (hasSharedAddress || hasAddress(path)),
  );
  const command = tests.length === 0 ? undefined : language.testCommand(tests);
  return command && shellLineOf(command);
}
