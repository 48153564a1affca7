import { expect, test } from 'vitest';
import { parseDockerfile } from './dockerfile.ts';

const stages = `FROM node:22 AS assets
CMD ["npm", "start"]
FROM --platform=$BUILDPLATFORM python:3.12
expose 8000/tcp 9000
EXPOSE $PORT
ENTRYPOINT ["sh", \\
  "-c", "a  \\"b\\""]
CMD gunicorn \\
# A comment
  app:app
RUN <<END
CMD text
END
HEALTHCHECK --interval=5s \\
CMD curl localhost
`;

test.each([
  ['as it is', stages],
  ['with a BOM and CRLF', `\ufeff${stages.replaceAll('\n', '\r\n')}`],
  ['with another escape character', `# escape=\`\n${stages.replaceAll('\\\n', '`\n')}`],
])('reads a Dockerfile %s', (_, text) => {
  expect(parseDockerfile(text)).toEqual({
    images: ['node:22', 'python:3.12'],
    buildSteps: [expect.stringContaining('CMD text')],
    exposesPort: true,
    ports: [8000],
    entrypoint: ['sh', '-c', 'a  "b"'],
    command: 'gunicorn   app:app',
  });
});

test.each(['', 'FROM\nEXPOSE\nCMD', '{% if docker %}'])('finds nothing in %j', (text) => {
  expect(parseDockerfile(text)).toMatchObject({ images: [], ports: [], entrypoint: '', command: '' });
});

test('a here-document inside quotes hides no later instruction', () => {
  expect(parseDockerfile('FROM node\nRUN echo "cat <<EOF" > x\nEXPOSE 80\n').ports).toEqual([80]);
});
