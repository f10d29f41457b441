// The page of tokens, invitations and sessions, and the dialog that creates a token.
import { revoke } from './actions.js';
import { refresh, send } from './api.js';
import { capital, date, moment, words } from './format.js';
import { List } from './lists.js';
import {
  Copyable,
  Field,
  html,
  lines,
  openDialog,
  Page,
  Refusal,
  Select,
  Shared,
  useCanChange,
  useContext,
  useFields,
  useResource,
  useState,
} from './ui.js';

const ROLES = [
  ['viewer', 'only look, as Prometheus does (viewer)'],
  ['operator', 'make changes (operator)'],
  ['announcer', 'only announce applications (announcer)'],
];

const LIFETIMES = [
  ['1d', 'a day'],
  ['90d', '90 days'],
  ['365d', 'a year'],
  ['3650d', '10 years'],
];

/** @param {{ made: Api.NewToken, close: () => void }} props */
const CreatedToken = ({ made: { token, expires }, close }) => html`
  <p>Copy it now, because it is never shown again. It is valid until ${date(expires)}.</p>
  <${Copyable} id="token" label="the token" text=${token} />
  <p class="dim">HTTP clients send it as <code>Authorization: Bearer TOKEN</code>. Commands read it
    from <code>SCRIMP_ADMIN_TOKEN</code>.</p>
  <div class="buttons"><button type="button" onClick=${close}>Close</button></div>`;

/** @param {{ close: () => void }} props */
function TokenForm({ close }) {
  const [{ name, role, ttl, domains }, field] = useFields({ name: '', role: 'viewer', ttl: '90d', domains: '' });
  const [{ made, error = null, busy }, setState] = useState(
    /** @type {{ made?: Api.NewToken, error?: Error, busy?: boolean }} */ ({}),
  );
  const announces = role === 'announcer';
  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    setState({ busy: true });
    const limit = (announces && words(domains).join()) || undefined;
    send('POST', 'api-tokens', { name: name.trim(), role, ttl, domains: limit })
      .then(
        token => setState({ made: token }),
        failure => setState({ error: failure }),
      )
      .then(refresh);
  }
  if (made) return html`<${CreatedToken} made=${made} close=${close} />`;
  const domainField = html`
    <${Field} label="Only for these domains (optional)" placeholder="*.example.com" ...${field('domains')} />`;
  return html`
    <form onSubmit=${submit}>
      <${Field} label="Name" placeholder="prometheus" hint="Events name it as the author of its changes." required
        ...${field('name')} />
      <${Select} label="It may" options=${ROLES} ...${field('role')} />
      ${announces && domainField}
      <${Select} label="Valid for" options=${LIFETIMES} ...${field('ttl')} />
      <${Refusal} error=${error} />
      <div class="buttons">
        <button class="main" disabled=${busy}>Create token</button>
        <button type="button" onClick=${close}>Cancel</button>
      </div>
    </form>`;
}

const createToken = () => openDialog('Create a token', close => html`<${TokenForm} close=${close} />`);

/** @param {Api.Token} token */
const limitsOf = ({ limits = {} }) =>
  Object.entries(limits)
    .filter(([, values]) => values?.length)
    .map(([kind, values]) => `${capital(kind)} ${[values].flat().join(', ')}`)
    .join('; ');

/** @param {Api.Token} token */
function expiry({ expires }) {
  if (!expires) return 'Never';
  return Date.parse(expires) - Date.now() < 7 * 864e5 ? moment(expires) : date(expires);
}

/** @param {Api.Token} token */
function revokeButton(token) {
  const effect = token.own
    ? 'You are using it now, so you will be logged out.'
    : 'Whoever uses it loses access at once.';
  return html`
    <button type="button" aria-label="Revoke ${token.name || token.id}" onClick=${() => revoke(token, effect)}>
      Revoke…
    </button>`;
}

export function TokensPage() {
  const { session, site } = useContext(Shared);
  const resource = useResource('tokens', 15000);
  const canChange = useCanChange();
  const whyNot = !site.secured
    ? 'This load balancer has no secret, so it cannot create tokens.'
    : !session.owner && html`To create a token, log in with the link from <code>scrimp console</code>.`;
  const lead = html`Who is logged in, who may use the API, and which machines may join. ${whyNot}`;
  const tools = !whyNot && html`<button type="button" class="main" onClick=${createToken}>Create a token…</button>`;
  return html`
    <${Page} title="Tokens" lead=${lead} tools=${tools}>
      <${List} id="tokens" resource=${resource} rows=${answer => answer.tokens} rowKey=${one => one.id}
        none="There are no tokens or open invitations." columns=${[
          ['Name', one => lines(html`<strong>${one.name || 'Without a name'}</strong>`, one.id)],
          ['Kind', one => lines(capital(one.kind), one.own && 'in use here')],
          ['Role', one => lines(one.role, limitsOf(one))],
          ['Created', one => moment(one.created)],
          ['Expires', expiry],
          canChange && ['Actions', revokeButton, 'actions'],
        ]} />
    <//>`;
}
