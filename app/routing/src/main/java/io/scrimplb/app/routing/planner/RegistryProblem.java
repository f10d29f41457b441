package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;
import java.util.List;
import java.util.stream.Stream;

/**
 * The problems that the {@link Planner} finds. Most of them explain why an application is not served as it was
 * announced.
 */
public enum RegistryProblem implements ProblemCode {
    // Problems with an endpoint's address. The first two codes say that an endpoint was left out because of its
    // address. The codes after them say what is wrong with the address.
    ADDRESS_REFUSED(leftOut("The instance on {source} is left out.", "Check {setting} and port on that machine.")),
    ENDPOINT_ADDRESS_REFUSED(leftOut(
            "The instance on {source} is left out.",
            "Use an address that this load balancer can reach, or set 'tunnel' to 'on' for that backend.")),
    ADDRESS_NOT_NUMERIC(leftOut("The announced address is not an IP address.", "")),
    ADDRESS_PORT_INVALID(leftOut("The announced port {port} does not exist.", "")),
    ADDRESS_LINK_LOCAL(leftOut("The address {address} is link-local.", "")),
    ADDRESS_NOT_UNICAST(leftOut("{address} is not the address of a host.", "")),
    ADDRESS_OF_METADATA_SERVICE(leftOut(
            "The address {address} belongs to a cloud metadata service, which hands out"
                    + " credentials and must not be exposed to clients.",
            "")),
    ADDRESS_OF_OTHER_TUNNEL(leftOut("The address {address} is reserved for the tunnel of another backend.", "")),
    ADDRESS_IN_CONTAINER_NETWORK(leftOut(
            "The address {address} is in a container network that this load balancer is not connected to.", "")),
    ADDRESS_OF_THIS_HOST(
            leftOut("The address {address} leads to this load balancer's own host, not to the backend.", "")),
    ADDRESS_NEEDS_TUNNEL(leftOut(
            "The address {address} leads to this load balancer's own host, not to the backend.",
            "To reach a backend's loopback address, set 'tunnel' to 'auto' on that backend.")),
    ADDRESS_NOT_PROVEN(leftOut(
            "The backend announces {address} but connects from {origin}. Its join token allows"
                    + " only the address that it connects from and any addresses listed in the token.",
            "If the announced address is right, join with a token created with --addresses {address}.")),
    ADDRESS_BEHIND_RELAY(leftOut(
            "The backend announces {address}, which this load balancer cannot verify. A connection from a gateway or"
                    + " from the load balancer's own machine may have been relayed from anywhere.",
            "Set 'tunnel' to 'auto' on that backend.")),
    ADDRESS_OF_OTHER_BALANCER(leftOut(
            "The address {address} belongs to another load balancer, and the backend's join token does not list"
                    + " that address.",
            "If the announced address is right, join with a token created with --addresses {address}.")),
    ADDRESS_OF_INTERNAL_PORT(leftOut(
            "Port {port} of {address} is used internally by this load balancer (as the admin address,"
                    + " as the cluster port, or to serve a directory or socket).",
            "")),

    // Errors in an application's definition.
    STATIC_ADDRESS_UNRESOLVED(leftOut(
            "The host {host} could not be resolved, so that instance is left out.",
            "Correct the address, or check the name server.")),
    APPLICATION_PORT_MISSING(leftOut(
            "The definition from {source} needs either 'port' or a filter that responds to all requests.",
            "Add one of the two.")),
    ENDPOINT_IS_LISTENER(leftOut(
            "The instance on {source} is left out, because it uses port {port} of this host, where the load"
                    + " balancer itself is listening.",
            "Give the application another port.")),
    REWRITE_HOST_NOT_ALLOWED(leftOut(
            "{source} is not allowed to rewrite the host to {host}, so its instance is left out.",
            "Rewrite the host to a domain that the backend's join token allows. To rewrite it to"
                    + " localhost, set \"tunnel\": \"on\" on the backend.")),
    ANNOUNCEMENT_INVALID(warning(
            "backend",
            "A definition on {name} is refused",
            "Part of the announcement is refused: {reason}.",
            "Correct the definition on that machine.")),
    LIST_FILE_NOT_ALLOWED(leftOut(
            "{source} has a restricted join token and may not name a file in 'allow' or 'deny', so its instance is left out.",
            "List the networks in the filter itself, or set the filter in the load balancer's configuration file.")),
    BACKEND_CA_INVALID(leftOut(
            "The instance on {source} is left out, because the CA in 'backend-tls' {error}.",
            "Correct the CA file on that machine.")),
    FILTERS_INVALID(leftOut(
            "The definition from {source} is refused, because this load balancer cannot read all of the filters"
                    + " that apply to it.",
            "Correct the filters in the shared configuration, or upgrade this load balancer.")),
    RESERVED_FOR_LOGIN(notRouted(
            "{source} is limited to certain domains or ports, and so cannot use {claim}, which belongs to the"
                    + " login {login}.",
            "Run the login service on a machine whose invitation has no limits.")),
    LOGIN_HOST_CLOSED(warning(
            "login",
            "A host of the login {name} is closed",
            "{host} answers 503 instead of reaching {other}, because a machine with a limited invitation must not"
                    + " receive the requests of a login.",
            "Add {host} to the domains of an application on a machine whose invitation has no limits, or give"
                    + " {other} domains that do not cover it.")),
    HSTS_SUBDOMAINS_NOT_ALLOWED(ignored(
            "{source} sets hsts.include-subdomains but is not allowed to serve all the subdomains"
                    + " that this would affect, so the HSTS header is sent without includeSubDomains.",
            "Remove include-subdomains.")),
    PATH_IS_PATTERN(leftOut(
            "{source} claims the pattern {pattern}, but paths are plain prefixes. Its instance is left out.",
            "Use \"{prefix}\" instead.")),
    PATH_RESERVED_FOR_ACME(notRouted(
            "{source} claims {path}, which is reserved because certificate authorities use it to"
                    + " validate domains.",
            "Remove the path, or define the application in the list 'static-backends' of the load"
                    + " balancer's configuration file.")),
    DOMAINS_MISSING(leftOut(
            "{source} offers the application with protocol 'tls' but without domains, so the load"
                    + " balancer cannot tell which connections to send to the application.",
            "Add the application's domains, or set its protocol to 'tcp'.")),
    DOMAINS_NOT_ALLOWED(notRouted(
            "{source} claims {domains}, which is not in allowed-domains of this load balancer.",
            "Extend allowed-domains on each load balancer, or use another domain.")),
    DOMAINS_NOT_IN_TOKEN(notRouted(
            "{source} claims {domains}, which its join token does not allow. The token covers {allowed}.",
            "Use another domain or another token.")),
    LISTEN_PORT_NOT_ALLOWED(notRouted(
            "{source} needs port {port}, which is not in allowed-listen-ports of this load balancer.",
            "List the port and the others in use in allowed-listen-ports"
                    + " and run 'scrimp reload' on each load balancer, or choose"
                    + " another listen-port.")),
    LISTEN_PORT_NOT_IN_TOKEN(notRouted(
            "{source} needs port {port}, which its join token does not allow. The token covers {allowed}.",
            "Use another listen-port or another token.")),
    LISTEN_PORT_REDIRECTS(
            notRouted("The requested port {port} only redirects to https, so it cannot serve the application.", "")),
    WHOLE_PORT_NOT_IN_TOKEN(notRouted(
            "{source} offers the application as {protocol}, which needs exclusive use of port"
                    + " {port}. Its join token allows only {domains}, not a whole port.",
            "Use a token with --ports {port}.")),
    WHOLE_PORT_IS_SHARED(notRouted(
            "{source} offers the application as {protocol}, which needs exclusive use of port"
                    + " {port}. That port is shared by all domains, and the backend's join token allows"
                    + " only {domains}.",
            "Use a port other than 80 and 443.")),
    TREE_LOOP(leftOut(
            "{source} is left out, because requests would travel between load balancers in a loop"
                    + " ({path} > here).",
            "Remove the 'parents' setting from one of these load balancers.")),

    // Conflicts between backends that announce the same application.
    PROTOCOLS_DIFFER(notMerged("another protocol", "the same protocol")),
    ROUTES_DIFFER(notMerged("none of its routes", "the same domains, paths and port")),
    ROUTES_NOT_IN_TOKEN(
            notMerged("an invitation that does not allow all of its routes", "an invitation that allows them")),
    LEVELS_DIFFER(
            notMerged("another level in the tree, so that filters would run twice or not at all", "the same level")),
    SETTINGS_DIFFER(warning(
            Subject.APPLICATION,
            "A setting of {name} is not applied",
            "{source} sets {settings} differently from {other}. All instances of an application"
                    + " share these settings, so the values from {other} are used.",
            "Use the same settings everywhere.")),
    NAME_TAKEN_BY_ENTRY(leftOut(
            "{source} is left out, because {other} defines {name} differently, although it has no running instance.",
            "If the container replaces that definition, {removal}. Otherwise, use another name.")),
    FILTERS_DIFFER(notMerged(
            "other access filters",
            "the same filters. To remove them, write 'public: true' in their place in every definition")),
    ACCESS_OVERRIDDEN(
            warning(
                    Subject.APPLICATION,
                    "A setting of {name} is not applied",
                    "Its labels or its file set {key}, but another value from the console or a command is in force.",
                    "Make the same change in the labels or the file, or run 'scrimp add {name} --unset {key}' to return to them.")),
    RESOURCES_UNKNOWN(warning(
            Subject.APPLICATION,
            "{name} is not balanced by drf",
            "The CPU and memory of {source} are unknown, so all requests are balanced by least connections.",
            "Add 'cpu' and 'memory' to that server's lease, or run a backend on it.")),
    NO_VERSION_MAY_SERVE(error(
            Subject.APPLICATION,
            "{name} has no usable version",
            "No version is allowed to receive requests, so clients get 503: {description}.",
            "To serve {version}, run '{promote}' on a load balancer.")),

    // Guards, and routes that are closed.
    PROTECTION_DIFFERS(leftOut(
            "{source} is left out, because {guarded} was served for {holder} with {protection}, but it has {offered}.{advice}",
            "Give it the same protection. To move the application with its protection, edit {holder} in the console and choose"
                    + " the new machine. To give up the protection, replace it with 'public: true' in every definition. Or stop the"
                    + " protected definition, and then run 'scrimp reopen {url}'.")),
    TOO_MANY_GUARDS(
            notRouted(
                    "The definition is refused, because the load balancer already guards {limit} protected routes.",
                    "Run 'scrimp reopen \"*\"' to forget the closed routes that no application wants. 'scrimp status' lists the others.")),
    TOO_MANY_APPLICATIONS(error(
            Subject.APPLICATION,
            "Some applications do not fit into the memory",
            "There is no room for {names}. The memory of the load balancer holds about {limit} applications with one"
                    + " domain and one instance each.",
            "Raise limits.memory and restart the load balancer, or remove applications.")),
    PROTECTION_NOT_READ(error(
            Subject.APPLICATION,
            "Some applications wait for protection that is not read",
            "The load balancer does not serve {names}, which might inherit protection from a machine whose announcement"
                    + " is not read.",
            "Raise limits.memory and restart the load balancer, or remove applications.")),
    PROTECTION_UNSETTLED(warning(
            Subject.APPLICATION,
            "The protection of {name} keeps changing",
            "Its definitions keep replacing each other's protection, so load balancers may choose different definitions.",
            "Give all definitions of its routes the same protection, or remove the outdated ones. This is a bug; please"
                    + " report it with the output of 'scrimp status'.")),
    CLOSED_APPLICATION_GONE(closed(
            "it was served with {protection}",
            "Define the application again, or run 'scrimp reopen {url}' to open the route.")),
    CLOSED_DEFINITION_INVALID(closed(
            "its definition is refused or is waiting for confirmation", "Correct, confirm or delete the definition.")),
    CLOSED_BEHIND_REWRITE(warning(
            Subject.APPLICATION,
            "Some requests for {name} get 503",
            "The protected route {url} of {holder} is closed, and so are the requests that {name} rewrites to its paths.",
            "Define {holder} again, or run 'scrimp reopen {url}' to open the route.")),
    PATHS_CLOSED(error(
            Subject.APPLICATION,
            "Some paths of {name} are closed",
            "Requests for {paths} get 503, because {url} was served with {protection}, which is missing now.{advice}",
            "Put the protection back. {remedy}")),
    PUBLIC_HAS_NO_EFFECT(warning(
            Subject.APPLICATION,
            "{name} is not public",
            "It says 'public: true', but its own filters still apply to all requests, and it would inherit nothing.",
            "Delete the key 'public', or else the protection beside it.")),
    OFFLINE_UNDER_FORMER_NAME(warning(
            Subject.APPLICATION,
            "{name} is offline for maintenance",
            "It has a route of {former}, which is in maintenance.",
            "To end that, run 'scrimp remove {former}' on a load balancer.")),
    INHERITED_PROTECTION_UNKNOWN(notRouted(
            "The application inherits {protection} from {holder}, which has lost it at {url}. The requests that it"
                    + " would have met get 503.",
            "Protect {holder} again, or give {name} protection of its own. To serve only {name} without it, {key}. To"
                    + " give it up altogether, run 'scrimp reopen {url}'.")),
    INHERITED_PROTECTION_AT_CHILD(notRouted(
            "The application inherits {protection} from {holder}, but only a child load balancer has that filter. The"
                    + " requests that it would have met get 503.",
            "Give {name} protection of its own for them, or attach it to that child. To serve it without, {key}.")),
    PATH_CLOSED_ON_ALL_DOMAINS(warning(
            Subject.APPLICATION,
            "Some requests for {site} get 503",
            "The protected route {url} of {name} is closed, and so is {path} on all domains of {site}.",
            "Define {name} again, or run 'scrimp reopen {url}' to open the path.")),
    UDP_PORT_MAY_AMPLIFY(warning(
            Subject.APPLICATION,
            "{name} is open to everyone",
            "Port {port} is open to all clients, so attackers can forge the sender address and flood"
                    + " other hosts with the application's responses.",
            "Restrict access with an allow list (the key 'allow'). If the port is meant to be public, allow the"
                    + " networks 0.0.0.0/0 and ::/0.")),
    AUTH_LOGIN_UNUSABLE(
            lockedOut("The 'auth' filter {error}, so clients of {domains} get 503.", "To fix this, {remedy}.")),
    AUTH_NEEDS_HTTP(lockedOut(
            "The 'auth' filter needs HTTP, but this application uses another protocol. Clients"
                    + " cannot be asked to log in, so their connections are closed.",
            "Set the protocol to 'http', or exempt the application's domains with an 'unless' condition.")),
    TWO_PASSWORDS(lockedOut(
            "Two password checks apply to the same requests. A client can send only one password, so those requests are refused.",
            "Keep all users in one list; 'scrimp show {name}' shows where each is set. If one was set in the console,"
                    + " press Edit and Save there to merge them, or run 'scrimp add {name} --unset password'. For a path with its own users, exempt it from the"
                    + " other check with 'unless'.")),
    AUTH_CONDITION_READS_SECRET(lockedOut(
            "A condition tests cookies or passwords that a limited backend is not allowed to"
                    + " read, so clients get 503.",
            "Remove the condition on Cookie or Authorization.")),
    PLAIN_HTTP_ON_OTHER_PORT(ignored(
            "The setting plain-http has no effect, because the application is not served at port {port}.",
            "Remove its listen-port.")),
    REDIRECT_LOOP(error(
            Subject.APPLICATION,
            "{name} redirects to itself",
            "The redirect of {url} leads back to the same application, so browsers would go round in circles.",
            "Redirect to another domain or path, or take the target out of the domains of this application. The"
                    + " redirect from HTTP to HTTPS needs no setting.")),
    PLAIN_HTTP_WITHOUT_REDIRECT(ignored(
            "The setting plain-http has no effect, because no port redirects to https.",
            "Set https-redirect-port on the load balancer.")),
    PLAIN_HTTP_NOT_IN_TOKEN(ignored(
            "The setting plain-http needs port {port}, which the join token does not allow, so clients are"
                    + " redirected to https.",
            "Use a token that allows this port.")),

    // Reasons why a requested route is not granted; see Obstacle.
    ROUTE_TAKEN(lostClaim(
            "application {holder} takes precedence there.",
            "Give one of the two applications another domain, path or port.")),
    ROUTE_TAKEN_BY_ENTRY(
            lostClaim(
                    "application {holder} takes precedence over a container's labels there.",
                    "If the container replaces {holder}, {removal}. Otherwise, give one of them another domain, path or port.")),
    ROUTE_PROTECTED(lostClaim(
            "{guarded} was served for {holder} with {protection}, and this definition has {offered}.{advice}",
            "Put the protection back. {remedy}")),
    ROUTE_OF_LOGIN(lostClaim("application {holder} needs that path for a login.", "Use another path.")),
    ROUTE_OF_CONSOLE(lostClaim("that is the domain of the console.", "Use another domain.")),
    HOST_PASSED_THROUGH(lostClaim(
            "application {holder} uses that host for TLS passthrough.", "Use another domain or listen-port.")),
    HOST_SERVED_BY_HTTP(
            lostClaim("application {holder} already uses that host for HTTP.", "Use another domain or listen-port.")),
    PORT_TAKEN(lostClaim("port {port} is used by application {holder} for {protocol}.", "Use another listen-port.")),
    PORT_RESERVED_FOR_HTTP(lostClaim("port {port} is reserved for HTTP.", "Give the application its own listen-port.")),
    PORT_RESERVED_FOR_DNS(lostClaim(
            "the name server of this load balancer uses that port (dns.address).", "Use another listen-port.")),
    PORT_RESERVED_FOR_HTTP3(lostClaim(
            "HTTP/3 uses the UDP port of each https listener.", "Use another listen-port, or turn off http3.")),

    // Reasons why 'scrimp add' refuses an application.
    ADD_NAME_TAKEN(notAdded(
            "There is another application named {name}.",
            "Choose another name. To add an instance to the existing application instead, use the"
                    + " same domains and paths.")),
    ADD_ROUTE_TAKEN(
            notAdded(
                    "The application {holder} already serves {route}.",
                    "Choose another domain or path. To move that application with its settings, edit it in the console and choose the new machine.")),
    ADD_SAME_PORT(notAdded(
            "The application and the load balancer cannot both use port {port} on the same machine.",
            "Change one of the two ports.")),
    ADD_PORT_NOT_OPEN(notAdded("The load balancer cannot open port {port}.", "Choose another port with @PORT.")),

    ADD_NEEDS_UPGRADE(notAdded(
            "The load balancer {balancer} runs an earlier build, which refuses the key 'public'.",
            "Upgrade {balancer} first.")),

    // Problems with members and listeners.
    BACKEND_MISSING(warning(
                    "backend",
                    "Scrimp on {name} is gone",
                    "The Scrimp process left the cluster unexpectedly. The applications on its"
                            + " machine keep receiving requests as long as they respond.",
                    "Start Scrimp on that machine again.")
            .withCondition(Problem.AWAY)),
    BACKEND_LEFT(warning(
                    "backend",
                    "Scrimp on {name} is gone",
                    "The Scrimp process left the cluster unexpectedly, and its machine gets no requests.",
                    "Check that Scrimp is running there, and that it can reach every load balancer.")
            .withCondition(Problem.AWAY)),
    BACKEND_UNREACHABLE(warning(
                    "backend",
                    "Scrimp on {name} is gone",
                    "The Scrimp process left the cluster unexpectedly, and its applications cannot be reached.",
                    "Check that the machine is running, and start Scrimp there.")
            .withCondition(Problem.AWAY)),
    CERTIFICATE_NOT_READY(error(
                    "listener",
                    "There is no certificate for HTTPS yet",
                    "No certificate can be used yet, so clients get a self-signed one.",
                    "Run 'scrimp certs' to see why. An automatic certificate usually arrives within a minute.")
            .withCondition(Problem.SELF_SIGNED)),
    CERTIFICATE_NOT_CONFIGURED(error(
                    "listener",
                    "There is no certificate for HTTPS yet",
                    "No certificate is configured, so clients get a self-signed one.",
                    "Set tls-chain-location and tls-key-location, turn on 'acme', or add the port to plain-ports.")
            .withCondition(Problem.SELF_SIGNED)),
    HTTP3_NEEDS_HTTPS(warning(
            "http3", "HTTP/3 is not available on {machine}", "HTTP/3 is not served, because it needs HTTPS.", "")),
    CONSOLE_NEEDS_HTTPS(warning(
            "console",
            "The console is not available on {machine}",
            "The console needs HTTPS, so it is not served at {domain}.",
            "")),
    HTTPS_NOT_CONFIGURED(warning(
            "listener",
            "HTTPS is off",
            "No certificates are configured.",
            "Turn on 'acme', or list certificate files under 'certificates'.")),
    HTTPS_PORT_IS_PLAIN(
            warning("listener", "HTTPS is off", "Port {port} is served in clear text.", "Remove it from plain-ports."));

    /**
     * The reason why an application is denied a route. All routes that are denied for the same reason are reported as
     * one problem.
     *
     * @param details the arguments for the problem's message template, not including the list of routes
     */
    record Obstacle(RegistryProblem code, List<Argument> details) {
        Problem toProblem(List<Route> routes) {
            return code.of(Stream.concat(
                            Stream.of(arg(
                                    "routes",
                                    Findings.listed(
                                            routes.stream().map(Route::describe).toList()))),
                            details.stream())
                    .toArray(Argument[]::new));
        }
    }

    private final Definition definition;

    RegistryProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }

    Obstacle obstacle(Argument... details) {
        return new Obstacle(this, List.of(details));
    }

    private static Definition lostClaim(String reason, String hint) {
        return notRouted("The application is set up for {routes}, but " + reason, hint);
    }

    private static Definition leftOut(String message, String hint) {
        return error(Subject.APPLICATION, "An instance of {name} is not used", message, hint);
    }

    private static Definition notRouted(String message, String hint) {
        return error(Subject.APPLICATION, "A route of {name} is not served", message, hint);
    }

    private static Definition ignored(String message, String hint) {
        return error(Subject.APPLICATION, "A setting of {name} is not applied", message, hint);
    }

    private static Definition lockedOut(String message, String hint) {
        return error(Subject.APPLICATION, "Clients cannot log in to {name}", message, hint);
    }

    private static Definition notAdded(String message, String hint) {
        return error(Subject.APPLICATION, "{name} cannot be added", message, hint);
    }

    private static Definition notMerged(String difference, String remedy) {
        return leftOut(
                "{source} is left out, because it has the same name as {other}, but " + difference + ".",
                "Use another name, or " + remedy + ".");
    }

    private static Definition closed(String reason, String hint) {
        String message = "{url} answers 503 instead of reaching {other}, because " + reason + ".";
        return warning(Subject.APPLICATION, "{name} stays closed", message, hint)
                .withCondition(Problem.CLOSED);
    }
}
