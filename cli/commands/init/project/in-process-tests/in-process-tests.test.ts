import { expect, test } from 'vitest';
import { folderWith } from '../../../../../targets/real/databases/testing/target.ts';
import { initialized, packageJson } from '../../testing/initialized.js';
import { recognizeProject } from '../project.ts';

const manage = "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')";
const djangoTest = "from django.test import TestCase\nclass A(TestCase):\n  def test_a(self): self.client.post('/')";
const python = (requirements, files) => ({ 'requirements.txt': requirements, 'venv/pyvenv.cfg': '', ...files });
const django = python('django\npsycopg\npytest', { 'manage.py': manage, 'shop/tests.py': djangoTest });

const rails = { Gemfile: "gem 'rails'\ngem 'pg'", 'bin/rails': '' };

const node = (scripts, files, ...packages) => ({
  ...packageJson({ scripts }, 'pg', ...packages),
  'app.js': '',
  ...files,
});
const supertest = "import request from 'supertest'; request(app).post('/')";

test.for([
  ['venv/bin/python manage.py test', django],
  ['venv/bin/python src/manage.py test src', python('django', { 'src/manage.py': manage, 'src/tests.py': djangoTest })],
  ['venv/bin/python -m pytest', { ...django, 'pytest.ini': '[pytest]\nDJANGO_SETTINGS_MODULE = shop.settings' }],
  [
    'DJANGO_SETTINGS_MODULE=shop.testing venv/bin/python -m pytest',
    { ...django, 'pyproject.toml': '[tool.pytest.ini_options]\nDJANGO_SETTINGS_MODULE = "shop.testing"' },
  ],
  [
    'venv/bin/python -m pytest',
    python('fastapi', { 'conftest.py': 'TestClient(app)', 'tests/test_a.py': "def test_a(c): c.post('/')" }),
  ],
  [
    'venv/bin/python -m unittest discover -s tests',
    python('flask', { 'tests/test_a.py': "app.test_client().post('/')" }),
  ],
  [
    'bin/rails test test/integration',
    { ...rails, 'test/integration/a_test.rb': "  post '/a'", 'test/models/a_test.rb': '  post = Post.new' },
  ],
  ['bundle exec rspec spec/requests', { ...rails, 'spec/requests/a_spec.rb': '  post(orders_path)' }],
  ['npm test', node({ 'test:watch': 'jest --watch', 'test:e2e': 'jest', test: 'jest' }, { 'a.test.js': supertest })],
  ['npm run test:e2e', node({ test: 'jest', 'test:e2e': 'jest' }, { 'test/a.e2e-spec.ts': 'app.getHttpServer()' })],
  [
    'make test-integration',
    node(
      {},
      {
        Makefile: 'test:\n\tmocha\ntest-oidc-integration:\n\tmocha\ntest-integration: a\n\tmocha b\n',
        'test/integration/a.js': supertest,
      },
    ),
  ],
  ['node --test', node({}, { 'test/a.js': "import 'node:test'; app.inject({ url: '/' })" })],
  ['node_modules/.bin/vitest run', node({ test: 'docker compose up' }, { 'a.test.ts': 'app.listen(0)' }, 'vitest')],
  ['npm test', node({ test: 'mocha' }, { 'test/a.js': "await import('../server.mjs'); fetch('http://localhost:1')" })],
])('finds %s', ([command, files]) => {
  expect(recognizeProject(folderWith(files)).inProcessTests).toBe(command);
});

test.for([
  ["Django's empty tests.py", { ...django, 'shop/tests.py': 'from django.test import TestCase' }],
  ['requests to a running server', python('flask', { 'tests/test_a.py': "requests.post('http://localhost:1')" })],
  ['tests of models', { ...rails, 'test/models/a_test.rb': 'post.save' }],
  ['supertest with a URL', node({ test: 'jest' }, { 'a.test.js': supertest.replace('app', 'baseUrl') })],
  ['a mock server', node({ test: 'jest' }, { 'a.test.js': "import 'msw/node'; server.listen()" })],
])('ignores %s', ([, files]) => {
  expect(recognizeProject(folderWith(files)).inProcessTests).toBeUndefined();
});

test('init prints the harvest as the first step, and then the other tests', async () => {
  const { stdout } = await initialized({ ...django, 'e2e/test_a.py': "import requests\nurl = 'http://localhost:1'" });
  expect(stdout.match(/(?<=^ {2}.*ftest )(?:races|init).*/gm)).toEqual([
    "races my-app --harvest 'venv/bin/python manage.py test'",
    "races my-app --test 'venv/bin/python -m pytest e2e/test_a.py'",
    'init --check',
  ]);
});

test.for([
  ['run,races my-app --for 300 harvest,venv/bin/python manage.py test', django],
  ["ftest races my-app --for 300 --harvest 'npm test'", node({ test: 'jest' }, { 'a.test.js': supertest })],
])('the workflow has %s', async ([step, files]) => {
  expect((await initialized(files)).workflow).toContain(step);
});
