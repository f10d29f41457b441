// What a drain takes down.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import './page.mjs';
import { areNamesakes, outageWarning } from './actions.js';
import { serve } from './page.mjs';

test('the warning names the applications whose other instances do not work', async () => {
  const here = { machine: 'web', state: 'fit' };
  const applications = [
    { name: 'alone', endpoints: [here] },
    { name: 'shared', endpoints: [here, { machine: 'db', state: 'fit' }] },
    { name: 'last', endpoints: [here, { machine: 'db', state: 'draining' }] },
    { name: 'redirect', endpoints: [{ state: 'fit' }] },
    { name: 'gone', endpoints: [] },
  ];
  serve({ 'GET applications': { applications } });
  assert.match(await outageWarning(one => one.machine === 'web'), /^alone and last will go down/);
  assert.equal(await outageWarning(one => one.machine === 'db'), false);
});

test('only present machines at different addresses are namesakes', () => {
  const balancer = { host: 'ubuntu', member: 'a', 'ip-address': '192.0.2.1', path: 'local' };
  const remote = { host: 'ubuntu', member: 'b', 'ip-address': '192.0.2.2', path: 'direct' };
  assert.ok(areNamesakes(balancer, remote));
  assert.ok(!areNamesakes(remote, remote));
  assert.ok(!areNamesakes(remote, { host: 'ubuntu' }));
  assert.ok(!areNamesakes(balancer, { ...balancer, member: 'c', 'ip-address': '127.0.0.1' }));
});
