// What the form sends. EditingTest checks where the load balancer saves it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import './page.mjs';
import { load, plan } from './editor-plan.js';
import { serve } from './page.mjs';

const OWNER = { owner: true, role: 'operator' };
const ANNA = 'anna:$2y$hash-of-anna';
const BOB = { login: 'password', users: [{ name: 'bob', password: 'secret' }] };
const NEW = { name: 'wiki', domains: 'wiki.test' };
const FILE = { port: '3000', domains: 'wiki.test' };

/** Returns the request for a form in which the user has changed some fields. Without settings, wiki is new. */
async function requestFor(settings, changes, more = {}) {
  const access = { defined: {}, overriding: {}, 'in-force': {}, replaced: [] };
  serve({
    'GET machines': { machines: [{ name: 'vps', role: 'load-balancer', self: true, member: 'm1' }] },
    'GET containers': { containers: [] },
    'GET applications': { applications: [] },
    'GET config': { documents: [] },
    'GET cache?application=wiki': { cache: [] },
    'POST password-hashes': { hash: '$2y$new' },
    'GET application-settings/wiki': { settings, revision: 'r1', editable: true, access, inherited: [], ...more },
  });
  const start = await load(settings && 'wiki', OWNER);
  const step = await plan({ ...start.values, ...changes }, start, Boolean(changes.email), new Map());
  return JSON.parse(JSON.stringify(step));
}

const changesOf = async (...given) => (await requestFor(...given)).body.settings;

test('a new application is one request with its password and HTTPS, and ends no protection', async () => {
  assert.deepEqual(await requestFor(null, { ...NEW, ...BOB, place: 'local', target: '3000', email: 'me@a.org' }), {
    path: 'application-settings/wiki',
    query: { unprotect: false },
    body: {
      target: '3000,wiki.test',
      settings: { password: ['bob:$2y$new'] },
      revision: 'none',
      'other-machine': false,
      'acme-email': 'me@a.org',
    },
  });
});

test('for another machine, only the settings are sent', async () => {
  const { body } = await requestFor(null, { ...NEW, ...BOB, machine: 'home', target: '3000' });

  assert.deepEqual(body, { settings: { password: ['bob:$2y$new'] }, revision: 'none', 'other-machine': true });
});

test('an edit names only the keys that changed, and the revision that was read', async () => {
  const settings = { ...FILE, password: ANNA, compress: 'true', public: 'true' };

  assert.equal(await requestFor(settings, {}), null);
  const { body } = await requestFor(settings, { domains: 'new.test' });
  assert.deepEqual(body, { settings: { domains: ['new.test'] }, revision: 'r1', 'other-machine': false });
  assert.deepEqual(await changesOf(settings, { login: 'none' }), { password: null });
  assert.deepEqual(await changesOf(settings, { public: false }), { public: null });
});

test('a list that admits nobody survives an edit of something else', async () => {
  for (const closed of [{ password: [] }, { login: { name: 'sso', emails: [] } }, { allow: [] }]) {
    const changes = await changesOf(closed, { headers: [{ name: 'X-A', value: 'b' }] }, { editable: false });
    assert.deepEqual(changes, { header: ['X-A: b'] });
  }
});

test('several addresses take the place of a port', async () => {
  const changes = await changesOf(FILE, { place: 'address', target: '10.0.0.1:80, 10.0.0.2:80' });

  assert.deepEqual(changes, { port: null, files: null, address: ['10.0.0.1:80', '10.0.0.2:80'] });
});

test('a site becomes a redirect and comes back, with its container and its health check', async () => {
  const site = { ...FILE, container: 'wiki', health: { path: '/up' } };
  const redirect = 'https://a.org';

  assert.deepEqual(await changesOf(site, { place: 'redirect', location: redirect }), { redirect });
  assert.deepEqual(await changesOf({ ...site, redirect }, { place: 'container' }), { redirect: null });
  assert.deepEqual(await changesOf({ ...site, redirect }, { place: 'local' }), { redirect: null, container: null });
});

test('the cache is sent only when it is changed, and off is false, so that no default turns it on again', async () => {
  assert.deepEqual(await changesOf(FILE, { cache: 'headers' }), { cache: true });
  assert.deepEqual(await changesOf(FILE, { cache: 'lifetime', cacheLifetime: ' 1m ' }), { cache: '1m' });
  assert.deepEqual(await changesOf({ ...FILE, cache: '5s' }, { cache: 'off' }), { cache: false });
  for (const cache of [true, 'true', false, '5s']) assert.equal(await requestFor({ ...FILE, cache }, {}), null);
});
