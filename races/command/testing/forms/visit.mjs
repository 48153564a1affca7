// Sends the requests that a browser would send.
const { origin } = new URL(process.env.FTEST_URL);
const page = await fetch(origin);
await fetch(`${origin}/logo.png`);
const csrf = /value="(\w+)"/.exec(await page.text())[1];
const headers = { origin, cookie: page.headers.get('set-cookie') };
const post = (path, fields) =>
  fetch(origin + path, { method: 'POST', headers, body: new URLSearchParams({ csrf, ...fields }), redirect: 'manual' });
const created = await post('/wallets');
await post(`${created.headers.get('location')}/deposits`, { password: 'zzzzzz-secret-1' });
