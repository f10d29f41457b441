// The application and the visitors of HonestTrafficIT.
//
//   node honest-traffic.mjs application
//   node honest-traffic.mjs VISIT ADDRESS HTTP-PORT HTTPS-PORT SITE
//
// A visit prints what it has measured, and fails if the proxy has delayed, altered or refused its traffic.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, statSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import { createInterface } from 'node:readline';
import { json, text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';

const [role, address, httpPort, httpsPort, site] = process.argv.slice(2);
const times = (count, action) => Array.from({ length: count }, (_, i) => action(i));

const PICTURE_BYTES = 1_500_000;
const VIDEO_BYTES = 24_000_000;
const RADIO_BYTES_PER_SECOND = 16_000;
const FEW_SECONDS = 10;
const GROUPS = times(201, i => `department-${i}-of-the-company`).join();

const GALLERY = `<!doctype html>${times(100, i => `<img width=9 height=9 src="/picture?${i}">`).join('')}<script>
  const small = new Promise(go => setTimeout(go, 3000)).then(async () => {
    const start = performance.now();
    await Promise.all([...'12345678'].map(async i => (await fetch('/echo?' + i)).json()));
    return (performance.now() - start) / 1000;
  });
  onload = async () => console.log('gallery', [...document.images].filter(image => image.naturalWidth).length,
    await small, performance.getEntriesByType('resource').pop().nextHopProtocol);
</script>`;

const SOCKET = `<!doctype html><script>
  const socket = new WebSocket('wss://' + location.host + '/socket', 'chat');
  socket.onopen = socket.onerror = event => console.log('socket', event.type);
</script>`;

/** Accepts a WebSocket like a device that compares header names letter by letter. */
function acceptWebSocket({ rawHeaders, headers }, socket) {
  // Go, and therefore Caddy, writes the second spelling.
  const spelt = name => rawHeaders.includes(name) || rawHeaders.includes(name.replace('Socket', 'socket'));
  const names = ['Host', 'Origin', 'Upgrade', 'Connection', ...['Key', 'Version', 'Protocol'].map(name => `Sec-WebSocket-${name}`)];
  if (!names.every(spelt)) return socket.end('HTTP/1.1 400 Bad Request\r\n\r\n');
  const accept = createHash('sha1').update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
  socket.on('error', () => {}).write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
    + `Sec-WebSocket-Protocol: chat\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`);
}

const KEYS = { ed25519: 'ed25519', p521: 'ec -pkeyopt ec_paramgen_curve:P-521', p256: 'ec -pkeyopt ec_paramgen_curve:P-256' };

/** Writes a key and its certificate to NAME.pem, and returns them as TLS options. */
function certify(name, key, ...options) {
  const command = `req -x509 -newkey ${key} -nodes -subj /CN=${name} -keyout ${name}.pem -out ${name}.pem`;
  execFileSync('openssl', [...command.split(' '), ...options]);
  return identity(name);
}

const identity = name => ({ key: readFileSync(`${name}.pem`), cert: readFileSync(`${name}.pem`) });

/** Tells whether a request's HEADERS frame has ended its stream. It does not wait for a body. */
function answerHttp2(stream) {
  stream.on('error', () => {}).respond({ ':status': 200, 'x-framing': stream.endAfterHeaders ? 'none' : 'open' });
  stream.resume().end();
}

async function application() {
  const zeros = Buffer.alloc(VIDEO_BYTES);
  // A GIF of one pixel, followed by padding.
  const pixel = Buffer.from('R0lGODlhAQABAIAAAAAAAP///ywAAAAAAQABAAACAkQBADs=', 'base64');
  const picture = Buffer.concat([pixel], PICTURE_BYTES);
  const answer = async (request, response) => {
    const [, kind, amount] = request.url.split(/[/?]/);
    const arrived = Date.now();
    response.setHeader('X-Framing', request.headers['transfer-encoding'] ?? request.headers['content-length'] ?? 'none');
    if (kind === 'gallery') return response.setHeader('Content-Type', 'text/html').end(GALLERY);
    if (kind === 'chat') return response.setHeader('Content-Type', 'text/html').end(SOCKET);
    if (kind === 'upload') return response.end(await text(request));
    if (kind === 'picture') return response.setHeader('Content-Type', 'image/gif').end(picture);
    if (kind === 'bytes') return response.end(zeros.subarray(0, Number(amount)));
    if (kind === 'auth') return response.setHeader('Remote-Groups', GROUPS).end();
    if (kind === 'redirect') return response.writeHead(302, { location: 'http://127.0.0.1:3000/login' }).end();
    if (kind === 'wait') await delay(Number(amount));
    response.end(JSON.stringify({ url: request.url, headers: request.headers, arrived }));
  };
  for (const [port, host] of [[3000, '127.0.0.1'], [3001, '127.0.0.1'], [3006, '::1']]) {
    // With a listener for checkContinue, Node does not send 100 Continue.
    const server = http.createServer({ keepAliveTimeout: 0 }, answer).on('checkContinue', answer).on('upgrade', acceptWebSocket);
    await once(server.listen(port, host), 'listening');
  }
  await once(http2.createServer().on('stream', answerHttp2).listen(3002, '127.0.0.1'), 'listening');
  await once(https.createServer(certify('ed25519', KEYS.ed25519), answer).listen(3444, '127.0.0.1'), 'listening');
  await once(https.createServer(certify('p521', KEYS.p521), answer).listen(3445, '127.0.0.1'), 'listening');
  certify('authority', KEYS.p256);
  execFileSync('openssl', 'x509 -in authority.pem -out staff.pem'.split(' '));
  for (const [name, key] of Object.entries(KEYS)) {
    certify(`client-${name}`, key, '-CA', 'authority.pem', '-addext', 'basicConstraints=CA:FALSE');
  }
  const device = { ...certify('device', 'rsa:2048'), ciphers: 'ECDHE-RSA-AES128-SHA', maxVersion: 'TLSv1.2' };
  await once(https.createServer(device, answer).listen(3443, '127.0.0.1'), 'listening');
  console.log('listening');
}

async function get(path, headers = {}, status = 200) {
  const request = http.get({ host: address, port: httpPort, path, agent: false, headers: { host: site, ...headers } });
  const [response] = await once(request, 'response');
  assert.equal(response.statusCode, status);
  return response;
}

/** Opens an HTTP/2 connection with the windows of Chromium, and returns its equivalent of get(). */
async function connect() {
  const options = { servername: site, rejectUnauthorized: false, settings: { initialWindowSize: 6 << 20 } };
  const session = http2.connect(`https://${address}:${httpsPort}`, options);
  await once(session, 'connect');
  session.setLocalWindowSize(15 << 20);
  return async (path, signal) => {
    const stream = session.request({ ':path': path, ':authority': site }, { signal });
    assert.equal((await once(stream, 'response'))[0][':status'], 200);
    return stream;
  };
}

async function openSession(options = {}) {
  const session = http2.connect(`https://${address}:${httpsPort}`, { servername: site, rejectUnauthorized: false, ...options });
  await once(session, 'remoteSettings');
  return session;
}

/** Sends a HEADERS frame that leaves its stream open. */
const openStream = (session, method, path, headers = {}) =>
  session.request({ ':method': method, ':path': path, ':authority': site, ...headers }, { endStream: false });

async function framingOf(stream) {
  const [headers] = await once(stream, 'response', { signal: AbortSignal.timeout(1000 * FEW_SECONDS) });
  assert.equal(headers[':status'], 200);
  return headers['x-framing'];
}

async function read(response, expectedBytes, bytesPerSecond) {
  let bytes = 0;
  for await (const piece of await response) {
    bytes += piece.length;
    if (bytesPerSecond) await delay((1000 * piece.length) / bytesPerSecond);
  }
  assert.equal(bytes, expectedBytes);
}

async function promptly(action) {
  const start = Date.now();
  await action();
  const seconds = (Date.now() - start) / 1000;
  console.log(`answered after ${seconds} s`);
  assert.ok(seconds < FEW_SECONDS);
}

/** Opens a page in Chromium, and returns the groups of the first line of its console that matches the pattern. */
async function openPage(path, pattern, ...flags) {
  const chromium = spawn('chromium', [
    '--headless=new', '--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage', '--no-proxy-server',
    '--enable-logging=stderr', '--remote-debugging-port=0', `--user-data-dir=${mkdtempSync('chromium-')}`,
    `--ignore-certificate-errors-spki-list=${process.env.KEY_HASH}`, `--host-resolver-rules=MAP ${site} ${address}`,
    ...flags, `https://${site}:${httpsPort}${path}`,
  ]);
  for await (const line of createInterface(chromium.stderr)) {
    const match = line.match(pattern);
    if (match) {
      chromium.kill();
      await once(chromium, 'exit');
      return match.slice(1);
    }
  }
  assert.fail('Chromium has exited');
}

async function browse(expectedProtocol, ...flags) {
  const [pictures, seconds, protocol] = await openPage('/gallery', /"gallery (\d+) (\S+) (\w*)"/, ...flags);
  console.log(`${pictures} pictures, small requests answered after ${Number(seconds).toFixed(1)} s`);
  assert.deepEqual([pictures, protocol], ['100', expectedProtocol]);
  assert.ok(seconds < FEW_SECONDS);
}

/** Replaces all unanswered requests every 100 ms, while another request waits for its answer. */
async function scroll(pictures) {
  const request = await connect();
  const other = request('/wait/6000');
  for (let round = 0; round < 50; round++) {
    const cancellations = times(pictures, () => new AbortController());
    const ended = cancellations.map(({ signal }) => assert.rejects(request('/wait/3000', signal), { name: 'AbortError' }));
    await delay(100);
    cancellations.forEach(cancellation => cancellation.abort());
    await Promise.all(ended);
  }
  await promptly(async () => json(await request('/echo')));
  await json(await other);
}

/** Starts five downloads, and returns the promises of their ends. */
async function downloadFromPhp(megabytes, bytesPerSecond) {
  const downloads = await Promise.all(times(5, () => get(`/large.php?mb=${megabytes}`)));
  return downloads.map(download => read(download, megabytes * 1e6, bytesPerSecond));
}

const askNeighbour = () => promptly(() => read(get('/small.php', { host: 'neighbour.test' }), 5));

async function fillDisk(megabytes) {
  Promise.allSettled(await downloadFromPhp(megabytes, 200_000));
  // The scripts stand still once the disk is full.
  while (Date.now() - statSync('www/progress').mtimeMs < 3000) await delay(200);
  await askNeighbour();
}

const visits = {
  scroll: () => scroll(17),
  fling: () => scroll(120),
  async session() {
    const path = '/shop;jsessionid=A1';
    assert.equal((await json(await get(path))).url, path);
  },
  async redirect() {
    assert.equal((await get('/redirect', {}, 302)).headers.location, `http://${site}/login`);
  },
  expectation: () => promptly(async () => {
    const headers = { host: site, expect: '100-continue', 'content-length': 5 };
    const request = http.request({ host: address, port: httpPort, method: 'PUT', path: '/upload', agent: false, headers });
    await once(request, 'continue', { signal: AbortSignal.timeout(1000 * FEW_SECONDS) });
    const [response] = await once(request.end('hello'), 'response');
    assert.equal(await text(response), 'hello');
  }),
  async webSocket() {
    assert.deepEqual(await openPage('/chat', /"socket (\w+)"/, '--disable-quic'), ['open']);
  },
  async ipv6() {
    const { headers } = await json(await get('/echo', { 'x-forwarded-for': '2001:db8::7' }));
    assert.match(headers['x-forwarded-for'], /^2001:db8::7,/);
    assert.equal(headers['x-real-ip'] ?? '2001:db8::7', '2001:db8::7');
  },
  async gallery() {
    const request = await connect();
    const pictures = Promise.all(times(100, () => read(request('/picture'), PICTURE_BYTES)));
    await delay(3000);
    await promptly(() => Promise.all(times(8, () => read(request('/bytes/2000'), 2000))));
    await pictures;
  },
  chromium: () => browse('h2', '--disable-quic'),
  chromiumHttp3: () => browse('h3', `--origin-to-force-quic-on=${site}:${httpsPort}`),
  async outage() {
    const request = await connect();
    const pictures = Promise.all(times(30, () => read(request('/picture'), PICTURE_BYTES)));
    await delay(3000);
    execFileSync('nft', ['add table cut; add chain cut in { type filter hook input priority 0; policy drop; }']);
    await delay(8000);
    execFileSync('nft', ['delete table cut']);
    await pictures;
  },
  async burst() {
    const request = await connect();
    const arrivals = await Promise.all(times(100, async () => (await json(await request('/wait/600'))).arrived));
    const spread = Math.max(...arrivals) - Math.min(...arrivals);
    console.log(`all started within ${spread} ms`);
    assert.ok(spread < 600);
  },
  async listeners() {
    const listening = Promise.all(times(30, () => read(get('/picture'), PICTURE_BYTES, RADIO_BYTES_PER_SECOND)));
    while (!(await Promise.race([listening, delay(1000)]))) {
      await json(await get('/echo', { host: 'rules.test' }));
    }
  },
  async pause() {
    const download = await get(`/bytes/${VIDEO_BYTES}`);
    for (let i = 0; i < 4; i++) await json(await get('/wait/25000'));
    await read(download, VIDEO_BYTES);
  },
  async php() {
    await downloadFromPhp(200, 500_000);
    await delay(10_000);
    await askNeighbour();
  },
  phpBeyondDisk: () => fillDisk(450),
  phpFarBeyondDisk: () => fillDisk(4500),
  async path() {
    const path = '/img/https://example.com/a.jpg';
    assert.equal((await json(await get(path))).url, path);
  },
  async port() {
    const { headers } = await json(await get('/echo', { 'x-forwarded-proto': 'https' }));
    assert.deepEqual([headers['x-forwarded-proto'], headers['x-forwarded-port'] ?? '443'], ['https', '443']);
  },
  async twoLines() {
    const sent = {
      'x-forwarded-for': ['192.0.2.1', '192.0.2.2'],
      'x-forwarded-proto': ['http', 'https'],
      'x-forwarded-host': ['forged.test', 'shop.test'],
    };
    const { headers } = await json(await get('/echo', sent));
    assert.match(headers['x-forwarded-for'], /^192.0.2.1, 192.0.2.2, /);
    assert.deepEqual([headers['x-forwarded-proto'], headers['x-forwarded-host']], ['https', 'shop.test']);
  },
  async emptyData() {
    const session = await openSession();
    // Caddy leaves the stream to an HTTP/2 server open, which does no harm.
    const accepted = site === 'h2c.test' && httpsPort === '9443' ? ['none', 'open'] : ['none'];
    for (const method of ['GET', 'HEAD', 'DELETE', 'OPTIONS']) {
      for (const pause of [0, 30]) {
        const stream = openStream(session, method, '/echo');
        const framing = framingOf(stream);
        if (pause) await delay(pause);
        stream.end();
        assert.ok(accepted.includes(await framing), `${method} after ${pause} ms is ${await framing}`);
      }
    }
  },
  async emptyDataToPhp() {
    assert.equal(await json(openStream(await openSession(), 'GET', '/length.php').end()), '');
  },
  async emptyPost() {
    assert.equal(await framingOf(openStream(await openSession(), 'POST', '/echo').end()), '0');
  },
  async getWithBody() {
    const session = await openSession();
    for (const pause of [30, 2000]) {
      const stream = openStream(session, 'GET', '/upload');
      await delay(pause);
      assert.equal(await text(stream.end('query')), 'query');
    }
  },
  async openStreams() {
    const session = await openSession();
    assert.equal(await framingOf(openStream(session, 'POST', '/call', { 'content-type': 'application/grpc' })), 'open');
    assert.equal(await framingOf(openStream(session, 'GET', '/events')), 'open');
  },
  async clientKeys() {
    const answer = async name => text(openStream(await openSession(identity(`client-${name}`)), 'GET', '/upload').end('admitted'));
    assert.equal(await answer('p256'), 'admitted');
    assert.match(await answer('ed25519'), /not Ed25519 or P-521/);
    assert.match(await answer('p521'), /not Ed25519 or P-521/);
  },
  request: () => get('/echo'),
  lateAnswer: () => get('/wait/90000'),
  async groups() {
    const request = await connect();
    assert.equal((await json(await request('/echo'))).headers['remote-groups'], GROUPS);
  },
};

if (role === 'application') {
  await application();
} else {
  await visits[role]();
  process.exit();
}
