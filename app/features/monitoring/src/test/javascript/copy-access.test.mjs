// What "Copy from another application" does to the form.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import './page.mjs';
import { copyAccess } from './editor-settings.js';
import { serve } from './page.mjs';
import { BLANK, settingFields, settingsOf } from './settings.js';

/** Returns the access keys that a form with the keys own would save after the copy, and the remark. */
async function copy(own, source) {
  serve({ 'GET effective-config/blog/access': { 'in-force': source, complete: true } });
  const values = { ...BLANK, ...settingFields(own) };
  const remark = await copyAccess({ values, set: changes => Object.assign(values, changes) }, { name: 'blog' });
  return [JSON.parse(JSON.stringify(settingsOf(values, own))), remark];
}

test('users and networks are added to those of the site', async () => {
  const [keys] = await copy(
    { password: 'anna:$a', allow: '10.0.0.0/8' },
    { password: 'bob:$b', allow: ['10.0.0.0/8', '::1'] },
  );
  assert.deepEqual(keys, { password: ['anna:$a', 'bob:$b'], allow: ['10.0.0.0/8', '::1'] });
});

test('a wholly protected site does not get the protected paths of the source', async () => {
  const [keys, remark] = await copy({ password: 'anna:$a' }, { password: 'bob:$b', 'protected-paths': '/admin' });
  assert.deepEqual(keys, { password: ['anna:$a', 'bob:$b'] });
  assert.match(remark, /the limit to \/admin/);
});

test('the protected paths of the site stay', async () => {
  const [keys] = await copy({ password: 'anna:$a', 'protected-paths': '/admin' }, { allow: '::1' });
  assert.deepEqual(keys, { password: ['anna:$a'], allow: ['::1'], 'protected-paths': ['/admin'] });
});

test('a user of both sites keeps the password that is set here', async () => {
  const [keys, remark] = await copy({ password: 'anna:$here' }, { password: 'anna:$there' });
  assert.deepEqual(keys, { password: ['anna:$here'] });
  assert.match(remark, /the password of anna/);
});

test('a login is copied to a site that has none, and replaces no other', async () => {
  assert.deepEqual((await copy({}, { login: 'sso' }))[0], { login: 'sso' });
  await assert.rejects(copy({ password: 'anna:$a' }, { login: 'sso' }), /would replace/);
  await assert.rejects(copy({ login: 'sso' }, { password: 'bob:$b' }), /would replace/);
  await assert.rejects(copy({ login: { name: 'sso', groups: 'staff' } }, { login: 'sso' }), /would replace/);
});
