// What the console prints for another machine.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import './page.mjs';
import { addArguments, composeLabels } from './remote-command.js';

const WIKI = { name: 'wiki', target: '3000', container: '', keys: { domains: ['wiki.example.com'] } };

test('a backend in a network of its own reaches a port of its host by name', () => {
  assert.deepEqual(addArguments(WIKI), ['wiki=3000,wiki.example.com']);
  assert.deepEqual(addArguments(WIKI, true), ['wiki=host.docker.internal:3000,wiki.example.com']);
});

test('the port of a container is not one of the host', () => {
  assert.equal(addArguments({ ...WIKI, container: 'w' }, true).join(' '), 'wiki=3000,wiki.example.com --container w');
});

test('the keys of a hostile backend pass through a terminal and a shell as data', () => {
  const settings = { header: ["X: '; echo $(id) `id` \\ \n\u007f\u009b\u202e"], paths: ["/a,b@1'"] };
  const line = addArguments({ ...WIKI, keys: { ...WIKI.keys, ...settings } }).join(' ');
  assert.match(line, /^[ -~]+$/);
  const [flag, option, json] = execFileSync('sh', ['-c', `printf '%s\\n' ${line}`], { encoding: 'utf8' }).split('\n');
  assert.deepEqual([flag, option, JSON.parse(json)], ['wiki=3000,wiki.example.com', '--settings', settings]);
});

test('the labels double the dollar signs of a hash for Compose', () => {
  const labels = composeLabels({ ...WIKI, keys: { ...WIKI.keys, password: 'anna:$2y$x' } });
  assert.match(labels, /scrimp\.name: wiki\n.*scrimp\.port: 3000\n.*"anna:\$\$2y\$\$x"/s);
});
