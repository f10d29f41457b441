// A real provider of OpenID Connect for LoginIT: node provider.mjs PORT CLIENT-SECRET REDIRECT-URI...
// Anybody can log in with any password. Its pages load nothing from other machines.
import { createRequire } from 'node:module';
import { text } from 'node:stream/consumers';

const { default: Provider } = await import(createRequire(`${process.env.NODE_PATH}/`).resolve('oidc-provider'));
const [port, secret, ...redirectUris] = process.argv.slice(2);
const hour = 3600;

const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [{ client_id: 'scrimp', client_secret: secret, redirect_uris: redirectUris }],
  claims: { email: ['email', 'email_verified'], profile: ['name'], groups: ['groups'] },
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({ sub: id, name: id, email: `${id}@example.com`, email_verified: true, groups: [`${id}s-team`] }),
  }),
  pkce: { required: () => true },
  ttl: { AuthorizationCode: hour, AccessToken: hour, IdToken: hour, Interaction: hour, Session: hour, Grant: hour },
  renderError: (ctx, error) => { ctx.body = error; },
  features: {
    devInteractions: { enabled: false },
    rpInitiatedLogout: {
      logoutSource: (ctx, form) => {
        ctx.body = `<!doctype html>${form}<button id="end" form="op.logoutForm" name="logout" value="yes">End</button>`;
      },
      postLogoutSuccessSource: (ctx) => { ctx.body = '<!doctype html><p>logged out at the provider</p>'; },
    },
  },
});

provider.use(async (ctx, next) => {
  if (!ctx.path.startsWith('/interaction/')) {
    return next();
  }
  const { params } = await provider.interactionDetails(ctx.req, ctx.res);
  if (ctx.method === 'GET') {
    ctx.body = '<!doctype html><form method="post"><input id="user" name="user"><button id="enter">Enter</button></form>';
    return undefined;
  }
  const accountId = new URLSearchParams(await text(ctx.req)).get('user');
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  ctx.status = 303;
  return ctx.redirect(await provider.interactionResult(ctx.req, ctx.res, result));
});

provider.on('authorization.success', (_, response) => console.log(`code ${response.code}`));
provider.listen(Number(port), '127.0.0.1', () => console.log('listening'));
