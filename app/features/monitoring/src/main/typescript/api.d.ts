// Names for the answers of the admin API. check.cjs generates ./openapi from the API's description, so the check fails
// if the console reads a field that the API does not have.

declare namespace Api {
  type Paths = import('./openapi').paths;
  type Schemas = import('./openapi').components['schemas'];
  type Responses = import('./openapi').components['responses'];
  type Json<Response> = Response extends { content: { 'application/json': infer Body } } ? Body : never;

  /** The answer that the description gives for a method, and a path below /api/v1/. */
  type Described<Method extends string, Path extends string> = `/api/v1/${Path}` extends infer Key extends keyof Paths
    ? Paths[Key] extends Record<Lowercase<Method>, { responses: { 200: infer Response } }>
      ? Json<Response>
      : never
    : never;
  type Get<Path extends string> = Described<'GET', Path>;

  /** Narrows the types of some fields. */
  type With<T, Fields extends { [K in keyof Fields]: K extends keyof T ? unknown : never }> = Omit<T, keyof Fields> &
    Fields;
  /** For fields that the description leaves optional, but that the console's calls always get. */
  type Always<T, Key extends keyof T> = Omit<T, Key> & Required<Pick<T, Key>>;

  type Application = With<Schemas['ApplicationRow'], { endpoints: Endpoint[] }>;
  type Ban = Get<'bans'>['bans'][number];
  type Certificate = Schemas['Certificate'];
  type Certificates = Always<Get<'certificates'>, 'count'>;
  type ClosedRoute = Schemas['ClosedRoute'];
  type Container = Get<'containers'>['containers'][number];
  type Day = Get<'usage'>['days'][number];
  type Definition = With<Get<'effective-config/{application}/definition'>, { keys: Keys }>;
  type Reference = Get<'reference/{kind}'>;
  type EffectiveValue = Get<'effective-config'>['values'][number];
  type Endpoint = Always<Schemas['Endpoint'], 'label' | 'in-flight' | 'requests-per-second'>;
  type Event = Always<Schemas['Event'], 'label'>;
  type ExplainedRequest = Schemas['ExplainedRequest'];
  type Explanation = Schemas['Explanation'];
  type History = Get<'history'>;
  type Invitation = Always<Described<'POST', 'invitations'>, 'command' | 'docker-command' | 'expires' | 'hosts'>;

  type Machine = Get<'machines'>['machines'][number];
  type NewToken = Always<Described<'POST', 'api-tokens'>, 'token' | 'expires'>;
  type Overview = With<Get<'overview'>, { applications: Application[]; totals: Totals }>;
  type Problem = Schemas['Problem'];
  type Request = Schemas['Request'];
  type Session = Get<'session'>;
  type Settings = With<
    Get<'application-settings/{name}'>,
    { settings: Keys; access: Access; inherited: Access['inherited'] }
  >;
  type Summary = With<Get<'log/summary'>, { events: Event[] }>;
  type TopValue = Schemas['TopValue'];
  type Token = Get<'tokens'>['tokens'][number];
  type Totals = Always<Get<'overview'>['totals'], 'applications' | 'machines'>;
  type UploadChange = Described<'POST', 'uploaded-certificates'>;
  type Usage = Schemas['Usage'];
  type Version = Schemas['Version'];
  type Wildcard = Get<'wildcards'>['wildcards'][number];

  type LostProtection = Schemas['LostProtection'];

  /** The answer to a change. A plain text becomes its message. */
  type Change = Partial<
    Json<Responses['Change']> & Pick<Described<'POST', 'local-applications'>, 'notes' | 'takeovers'>
  >;

  /** The keys that protect an application: as its definition sets them, and as they are in force. */
  type Access = With<
    Get<'effective-config/{application}/access'>,
    { defined: Keys; overriding: Keys; 'in-force': Keys }
  >;

  /** The keys of an application's configuration that the console uses. The description leaves them open. */
  interface Keys {
    address?: string | string[];
    allow?: string | string[];
    'application-port'?: number | string;
    'backend-tls'?: { insecure?: boolean | string; ca?: string };
    balance?: string | { policy?: string };
    cache?: boolean | string;
    container?: string;
    domain?: string | string[];
    domains?: string | string[];
    endpoints?: Record<string, { state?: string; weight?: number }>;
    files?: string | { dir: string };
    header?: string | string[];
    health?: { path?: string; interval?: string };
    'listen-port'?: number | string;
    login?: string | { name: string; emails?: string | string[]; groups?: string | string[] };
    password?: string | string[];
    paths?: string | string[];
    port?: number | string;
    'protected-paths'?: string | string[];
    protocol?: string;
    public?: boolean | string;
    redirect?: string;

    'sleep-after'?: string;
    state?: string;
  }

  /** The calls whose path has a variable, or whose answer is narrowed above. */
  interface Narrowed {
    [call: `GET application-settings/${string}`]: Settings;
    [call: `GET applications/${string}`]: Application;

    [call: `GET reference/${string}`]: Reference;
    [call: `GET wildcards/${string}/delegation`]: Get<'wildcards/{name}/delegation'>;
    [call: `POST cache/${string}/purge`]: Described<'POST', 'cache/{name}/purge'>;
    [call: `POST certificates/${string}/renew`]: Described<'POST', 'certificates/{name}/renew'>;
    [call: `DELETE uploaded-certificates/${string}`]: UploadChange;
    'GET applications': With<Get<'applications'>, { applications: Application[] }>;
    'GET certificates': Certificates;
    'GET events': With<Get<'events'>, { events: Event[] }>;
    'GET log/summary': Summary;
    'GET overview': Overview;
    'GET problems': Always<Get<'problems'>, 'count'>;
    'POST api-tokens': NewToken;
    'POST invitations': Invitation;
  }

  /** The answer to a call. It is never if the API has no such call. */
  type Answer<Method extends string, Path extends string> = `${Method} ${Path}` extends keyof Narrowed
    ? Narrowed[`${Method} ${Path}`]
    : Path extends `effective-config/${string}/access`
      ? Access
      : Path extends `effective-config/${string}/definition`
        ? Definition
        : Path extends `effective-config/${string}`
          ? Get<'effective-config/{application}'>
          : Described<Method, Path>;
}
