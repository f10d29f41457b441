// Where the form saves an application: in a file, in a document that defines it, or in an override.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serve } from './page.mjs';
import { write } from './changes.js';
import { prepareMove } from './editor-move.js';
import { load, plan } from './editor-plan.js';

const OWNER = { owner: true, role: 'operator' };
const ANNA = 'anna:$2y$hash-of-anna';
const BOB = { login: 'password', users: [{ name: 'bob', password: 'secret' }] };
const OPEN = { defined: {}, overriding: {}, 'in-force': {}, replaced: [], inherited: [], public: false };

const COMMON = {
  'GET session': OWNER,
  'GET machines': { machines: [{ name: 'vps', role: 'load-balancer', self: true, member: 'm1' }] },
  'GET containers': { containers: [] },
  'GET applications': { applications: [] },
  'GET config': { documents: [] },
  'POST password-hashes': { hash: '$2y$new' },
};

/** The answers for an existing application wiki, whose definition has the given access keys. */
const existing = (defined = {}, override = null) => ({
  'GET applications/wiki': { name: 'wiki', protocol: 'http', endpoints: [] },
  'GET config/applications/wiki': override,
  'GET effective-config/wiki/access': {
    ...OPEN,
    defined,
    overriding: override ?? {},
    'in-force': { ...defined, ...override },
    public: override?.public ?? defined.public ?? false,
  },
});

const inFile = keys => ({
  'GET local-applications/wiki': { keys: { port: '3000', domains: 'wiki.test', ...keys }, revision: 'f1' },
});

/** Returns the steps for a form in which the user has changed some fields, as they would be sent. */
async function stepsFor(name, answers, changes, session = OWNER) {
  serve({ ...COMMON, 'GET session': session, ...answers });
  const start = await load(name, session);
  const steps = await plan({ ...start.values, ...changes }, start, Boolean(changes.email), new Map());
  return JSON.parse(JSON.stringify(steps));
}

const placesOf = steps => steps.map(step => step.document ?? step.path);
const NEW = { name: 'wiki', domains: 'wiki.test' };

test('a new port or container is one write of a file that already has the password', async () => {
  for (const target of [{ place: 'local' }, { place: 'container', container: 'wiki' }]) {
    const steps = await stepsFor(null, {}, { ...NEW, ...BOB, ...target, target: '3000' });

    assert.deepEqual(placesOf(steps), ['local-applications']);
    assert.equal(steps[0].body.application, 'wiki=3000,wiki.test');
    assert.deepEqual(steps[0].body.settings.password, ['bob:$2y$new']);
    assert.equal(steps[0].body.settings.container, target.container);
  }
});

test('the address of another server goes into a document that must not exist yet', async () => {
  const answers = { 'GET address-scope?address=192.0.2.7%3A80': { local: false } };
  const steps = await stepsFor(null, answers, { ...NEW, ...BOB, place: 'address', target: '192.0.2.7:80' });

  assert.deepEqual(steps, [
    {
      document: 'static-backends/wiki',
      method: 'PUT',
      query: { strict: true },
      revision: '"none"',
      body: { domains: ['wiki.test'], address: ['192.0.2.7:80'], password: ['bob:$2y$new'] },
    },
  ]);
});

const LOOPBACK = { ...NEW, ...BOB, place: 'address', target: '127.0.0.1:80' };
const IS_LOCAL = { 'GET address-scope?address=127.0.0.1%3A80': { local: true } };

test('an address that exists only on this machine goes into a file', async () => {
  const steps = await stepsFor(null, IS_LOCAL, LOOPBACK);

  assert.deepEqual(placesOf(steps), ['local-applications']);
  assert.deepEqual(steps[0].body.settings.password, ['bob:$2y$new']);
});

test('somebody who may not write files can share that address only if there is one load balancer', async () => {
  const operator = { owner: false, role: 'operator' };
  const two = { 'GET machines': { machines: [{ role: 'load-balancer', self: true }, { role: 'load-balancer' }] } };

  assert.deepEqual(placesOf(await stepsFor(null, IS_LOCAL, LOOPBACK, operator)), ['static-backends/wiki']);
  await assert.rejects(stepsFor(null, { ...IS_LOCAL, ...two }, LOOPBACK, operator), /different server/);
});

test('a new application never overwrites one with the same name', async () => {
  await assert.rejects(stepsFor(null, existing(), { ...NEW, place: 'local', target: '3000' }), /already exists/);
});

test('HTTPS is turned on before the application appears', async () => {
  const steps = await stepsFor(null, {}, { ...NEW, place: 'local', target: '3000', email: 'me@example.com' });

  assert.deepEqual(placesOf(steps), ['defaults/acme', 'local-applications']);
});

test('an edit of a file names only the keys that changed, and the revision that was read', async () => {
  const answers = { ...existing({ password: ANNA }), ...inFile({ password: ANNA, compress: 'true' }) };

  assert.deepEqual(await stepsFor('wiki', answers, {}), []);
  const [{ body }] = await stepsFor('wiki', answers, { domains: 'new.test' });
  assert.deepEqual(body, { application: 'wiki=', settings: { domains: ['new.test'] }, revision: 'f1' });
  const [removal] = await stepsFor('wiki', answers, { login: 'none' });
  assert.deepEqual(removal.body.settings, { password: null });
});

test('an edit of a document keeps the keys that the form does not show', async () => {
  const content = { address: '192.0.2.7:80', domains: 'wiki.test', compress: true, password: ANNA };
  const [step] = await stepsFor('wiki', { 'GET config/static-backends/wiki': content }, { domains: 'new.test' });

  assert.equal(step.revision, '"1"');
  assert.deepEqual(step.body, { address: ['192.0.2.7:80'], domains: ['new.test'], compress: true, password: [ANNA] });
});

test('the settings of a labelled container go into an override, which says what it replaces', async () => {
  const [added] = await stepsFor('wiki', existing(), BOB);
  assert.equal(added.document, 'applications/wiki');
  assert.deepEqual(added.body, { password: ['bob:$2y$new'] });

  const [replaced] = await stepsFor('wiki', existing({ password: ANNA }), BOB);
  assert.deepEqual(replaced.body, { password: ['bob:$2y$new'], replace: ['password'] });

  const [removed] = await stepsFor('wiki', existing({ password: ANNA }), { login: 'none' });
  assert.deepEqual(removed.body, { replace: ['password'] });
});

test('the key public is written only where it changes something', async () => {
  const bodyOf = async (answers, changes) => (await stepsFor('wiki', answers, changes))[0].body;
  const file = { ...existing({ public: true }), ...inFile({ public: 'true' }) };

  assert.deepEqual((await bodyOf(file, { public: false })).settings, { public: null });
  assert.deepEqual(await bodyOf(existing(), { public: true }), { public: true });
  assert.deepEqual(await bodyOf(existing({}, { public: true }), { public: false }), {});
  assert.deepEqual(await bodyOf(existing({ public: true }), { public: false }), { public: false });
  assert.deepEqual(await stepsFor('wiki', existing({ public: true }), {}), []);
});

test('a new application does not end the protection that its name still has', async () => {
  const answers = { 'GET config/applications/wiki': { password: ANNA } };
  const [step] = await stepsFor(null, answers, { ...NEW, machine: 'home', target: '3000' });

  assert.deepEqual(step.query, { strict: true });
});

test('a list that admits nobody survives an edit of something else', async () => {
  const header = { headers: [{ name: 'X-A', value: 'b' }] };
  for (const closed of [{ password: [] }, { login: { name: 'sso', emails: [] } }, { allow: [] }]) {
    const [step] = await stepsFor('wiki', existing({}, closed), header);
    assert.deepEqual(step.body, { ...closed, header: ['X-A: b'] });
  }
});

const SPLIT = { ...existing({}, { password: ANNA }), ...inFile() };
const TO_OVERRIDE = 'PUT config/applications/wiki?strict=true&unprotect=true';
const TO_FILE = 'POST local-applications?unprotect=true';

/** Saves a new port together with other changes, and returns the writes in the order in which they were sent. */
async function writesFor(changes, answers) {
  const steps = await stepsFor('wiki', SPLIT, { target: '4000', ...changes });
  const writes = serve({
    [TO_OVERRIDE]: {},
    [TO_FILE]: {},
    [`${TO_OVERRIDE}&dry-run=true`]: {},
    [`${TO_FILE}&dry-run=true`]: {},
    ...answers,
  });
  await write(steps).catch(error => writes.push({ call: error.message }));
  return writes.map(({ call }) => call);
}

test('new protection is written before the new target', async () => {
  assert.deepEqual(await writesFor({ allow: '192.0.2.0/24' }), [TO_OVERRIDE, TO_FILE]);
});

test('protection is removed only after the old target has been replaced', async () => {
  const loss = { 'lost-protection': [{ application: 'wiki', protection: ['password'] }] };

  assert.deepEqual(await writesFor({ login: 'none' }, { [`${TO_OVERRIDE}&dry-run=true`]: loss }), [
    TO_FILE,
    TO_OVERRIDE,
  ]);
});

test('nothing is written if any of the writes is invalid', async () => {
  const refusal = new Response('the port is wrong', { status: 422 });

  assert.deepEqual(await writesFor(BOB, { [`${TO_FILE}&dry-run=true`]: refusal }), ['the port is wrong']);
});

test('the undo of several writes takes them back in the opposite order', async () => {
  const steps = await stepsFor('wiki', SPLIT, { target: '4000', ...BOB });
  const undo = new Response('{}', { headers: { Link: '</api/v1/local-changes/1/undo>; rel="undo"' } });
  serve({ [TO_OVERRIDE]: {}, [TO_FILE]: undo, [`${TO_OVERRIDE}&dry-run=true`]: {}, [`${TO_FILE}&dry-run=true`]: {} });

  assert.deepEqual(placesOf(await write(steps).then(({ undoSteps }) => undoSteps)), [
    'local-changes/1/undo',
    'config/applications/wiki/revert',
  ]);
});

test('a password that a filter of the file sets is replaced in the override', async () => {
  const steps = await stepsFor('wiki', { ...existing({ password: ANNA }), ...inFile() }, BOB);

  assert.deepEqual(placesOf(steps), ['applications/wiki']);
});

test('several addresses go into the file as a list', async () => {
  const [{ body }] = await stepsFor('wiki', { ...existing(), ...inFile() }, { target: '10.0.0.1:80, 10.0.0.2:80' });

  assert.deepEqual(body.settings, { port: null, address: ['10.0.0.1:80', '10.0.0.2:80'] });
});

test('for another machine, only the settings are saved, even if its address is local there', async () => {
  const steps = await stepsFor(null, IS_LOCAL, { ...LOOPBACK, machine: 'home' });

  assert.deepEqual(placesOf(steps), ['applications/wiki']);
});

/** Prepares the move of the application file wiki, and returns the requests that change something. */
async function writesOfMove(keys) {
  const comment = 'comment=settings+prepared+for+a+move';
  const writes = serve({
    ...COMMON,
    ...existing(keys),
    ...inFile(keys),
    'GET effective-config/wiki/definition': { keys: {}, kind: 'file', member: 'm1' },
    'GET definitions?application=wiki': { applications: [] },
    [`PATCH config/applications/wiki?${comment}`]: {},
    [`POST local-applications?${comment}`]: {},
  });
  const start = await load('wiki', OWNER);
  await prepareMove({ ...start.values, machine: 'home' }, start, new Map(), OWNER);
  return writes.map(({ call, body }) => [call.replace(/\?.*/, ''), body.settings ?? body]);
}

test('a move puts the password into the override before it takes it out of the file', async () => {
  assert.deepEqual(await writesOfMove({ password: ANNA }), [
    ['PATCH config/applications/wiki', { password: ANNA, replace: ['password'], 'replaced-hashes': { password: 'none' } }],
    ['POST local-applications', { password: null, public: null }],
    ['PATCH config/applications/wiki', { replace: null }],
  ]);
});

test('a move leaves the password in the definition if it would act differently in the override', async () => {
  assert.deepEqual(await writesOfMove({ password: ANNA, 'strip-prefix': 'true' }), []);
});
