// How requests to the admin API end.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read, send } from './api.js';
import { serve } from './page.mjs';

test('a change that is under way is not sent again, but a later or another one is', async () => {
  const changes = serve({ 'POST invitations': { id: '1' } });
  const invite = name => send('POST', 'invitations', { name });
  assert.deepEqual(await Promise.all([invite('a'), invite('a'), invite('b')]), [{ id: '1' }, { id: '1' }, { id: '1' }]);
  await invite('a');
  assert.equal(changes.map(({ body }) => body.name).join(), 'a,b,a');
});

test('a change that has failed can be sent again', async () => {
  const changes = serve({});
  await assert.rejects(send('POST', 'bans', {}));
  await assert.rejects(send('POST', 'bans', {}));
  assert.equal(changes.length, 2);
});

test('a request without an answer says why, and a change that it may have been made', async () => {
  globalThis.fetch = () => Promise.reject(new DOMException('late', 'TimeoutError'));
  await assert.rejects(read('machines'), /within 20 seconds\.$/);
  await assert.rejects(send('POST', 'bans', {}), /whether the change was made/);
  globalThis.fetch = () => Promise.reject(new TypeError('refused'));
  await assert.rejects(read('machines'), /SSH tunnel/);
});

test('the page of a proxy in front is neither shown nor taken for an answer', async () => {
  for (const status of [200, 502]) {
    serve({ 'GET machines': new Response('<html>', { status, headers: { 'Content-Type': 'text/html' } }) });
    await assert.rejects(read('machines'), /other than the load balancer/);
  }
});
