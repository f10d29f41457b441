package io.scrimplb.app.routing.catalogue;

import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.passed;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;

/** The problems of applications, endpoints, members, ports and tunnels. */
public enum RoutingProblem implements ProblemCode {
    APPLICATION_DOWN(error(Subject.APPLICATION, "{name} is down", "", "").withCondition(Problem.DOWN)),
    APPLICATION_NOT_SERVED(
            error(Subject.APPLICATION, "{name} is not served", "", "").withCondition(Problem.DOWN)),
    APPLICATION_DEGRADED(warning(Subject.APPLICATION, "{name} works without {endpoint}", "", "")
            .withCondition(Problem.DEGRADED)),
    NO_ENDPOINT(error(
            Subject.APPLICATION,
            "{name} has no instance",
            "It has no running instance.",
            "Start the application's container or backend, or announce the application again through the API.")),
    NO_ENDPOINT_ON_MACHINE(error(
            Subject.APPLICATION,
            "{name} has no instance",
            "It has no running instance on {host}.",
            "If the application runs in a container, start or unpause it. If you removed the"
                    + " application from that machine on purpose, do nothing; this problem clears within"
                    + " ten minutes.")),
    MACHINE_AWAY(error(
            Subject.APPLICATION,
            "The machine of {name} is away",
            "Scrimp on {host} is not connected.",
            "Check that the machine is running, and start Scrimp on it. If the machine is gone for good, this problem"
                    + " clears after a day.")),
    INVITED_MACHINE_AWAY(error(
            Subject.APPLICATION,
            "The machine of {name} is away",
            "Scrimp on {host} is not connected.",
            "Check that the machine is running, and start Scrimp on it. If the machine is gone for good, run 'scrimp"
                    + " revoke {member}'.")),
    MACHINE_REVOKED(error(
            Subject.APPLICATION,
            "The machine of {name} was revoked",
            "Its machine {host} was revoked.",
            "Run the application on another machine. If you no longer need the application, do"
                    + " nothing; this problem clears within ten minutes.")),
    CONTAINER_MAY_RETURN(warning(
            Subject.APPLICATION,
            "{name} may only appear to be gone",
            "The container engine on {host} is not responding. If the application runs in a container"
                    + " there, it will reappear when the engine recovers.",
            "Fix the container engine first, and do not remove the application until then.")),
    LAST_ENDPOINT_DRAINED(error(
            Subject.APPLICATION,
            "{name} has no instance in service",
            "{endpoint} was taken out of service, and no other instance is left.",
            "Put the instance back into service {way}. If the outage is planned, show a maintenance page with"
                    + " 'scrimp maintenance {name} on'.")),
    LAST_ENDPOINT_WITHOUT_WEIGHT(error(
            Subject.APPLICATION,
            "{name} has no instance for new clients",
            "{endpoint} has the weight 0, and no other instance is left.",
            "Raise its weight where it was set: in the application's definition or in the console.")),
    PORT_CLOSED(error(
            Subject.APPLICATION,
            "{name} is not listening",
            "Nothing is listening on {endpoint}.",
            "Start the application, or correct its port.")),
    PORT_CLOSED_IN_OWN_CONTAINER(error(
            Subject.APPLICATION,
            "{name} is not listening",
            "Nothing listens on port {port} inside the container of Scrimp LB.",
            "For a port of the host, write host.docker.internal:{port}, and for another container, NAME:{port}.")),
    REMOTE_PORT_CLOSED(error(
            Subject.APPLICATION,
            "{name} is not listening",
            "Nothing is listening on {endpoint}.",
            "Start the application, make it listen on {address}, or correct its port.")),
    WRONG_LISTEN_ADDRESS(error(
            Subject.APPLICATION,
            "{name} listens on the wrong address",
            "{endpoint} cannot be reached at {address}, because the application listens only on {actual}.",
            "Make it listen on {address} too.")),
    ENDPOINT_UNREACHABLE(error(
            Subject.APPLICATION,
            "{name} cannot be reached",
            "{endpoint} cannot be reached.",
            "Check that the application is running and listens on {address}, and open port {port} in the"
                    + " firewall of its machine.")),
    ENDPOINT_BEHIND_NAT(error(
            Subject.APPLICATION,
            "{name} cannot be reached",
            "{endpoint} cannot be reached. Its machine appears to be behind a NAT, because it has the address"
                    + " {address} but connects from {source}.",
            "Set 'tunnel' to 'auto' on that machine, or forward the port and set advertise-address.")),
    ENDPOINT_TUNNEL_GONE(error(
            Subject.APPLICATION,
            "{name} cannot be reached",
            "{endpoint} cannot be reached, because requests to it go through a tunnel to the"
                    + " Scrimp process on its machine, and that process is gone.",
            "Start Scrimp on that machine.")),
    ENDPOINT_HANDSHAKE_FAILED(error(
            Subject.APPLICATION,
            "{name} cannot be reached over HTTPS",
            "The TLS handshake with {endpoint} fails.",
            "Check the target's certificate and the 'backend-tls' setting. To accept a self-signed certificate,"
                    + " use the checkbox in the console's form, write 'backend-tls: {insecure: true}' in its definition,"
                    + " or add the label scrimp.backend-tls.insecure=true. If the"
                    + " application does not speak HTTPS, set its protocol to 'http'.")),
    ENDPOINT_NOT_RESPONDING(error(
            Subject.APPLICATION,
            "{name} is not responding",
            "{endpoint} accepts connections but does not answer.",
            "Restart the application.")),
    ENDPOINT_CLOSES_CONNECTIONS(error(
            Subject.APPLICATION,
            "{name} is not responding",
            "{endpoint} closes connections without an answer.",
            "Check the application's log. If the application speaks HTTPS, set its protocol to 'https'.")),
    ENDPOINT_RETURNS_ERRORS(error(
            Subject.APPLICATION,
            "{name} returns errors",
            "{endpoint} answers with server errors, unlike the other instances.",
            "Check the application's log on that machine.")),
    ENDPOINT_UNHEALTHY(error(
            Subject.APPLICATION,
            "{name} is unhealthy",
            "{endpoint} fails its health check: {error}.",
            "Fix the application, or correct its 'health' setting if the check is wrong.")),
    ALL_ENDPOINTS_UNHEALTHY(error(
            Subject.APPLICATION,
            "{name} is unhealthy",
            "{endpoint} fails its health check: {error}. The instance is used anyway, because no healthy one is left.",
            "Fix the application, or correct its 'health' setting if the check is wrong.")),
    ENDPOINT_NOT_STARTED(error(
            Subject.APPLICATION,
            "{name} could not be started",
            "{endpoint} could not be started.",
            "Run 'scrimp status' on the application's machine to see why.")),
    ENDPOINT_NOT_READY(error(
            Subject.APPLICATION,
            "{name} is not ready",
            "{endpoint} is not ready.",
            "Run 'scrimp status' on the application's machine to see why.")),
    ENDPOINT_IS_ADMIN_ADDRESS(error(
            Subject.APPLICATION,
            "{name} points to an admin address",
            "{endpoint} gets no requests, because it is an admin address of Scrimp, which must not"
                    + " be exposed to clients.",
            "Correct the application's port, or change admin-address.")),
    ENDPOINT_SENDS_SURPLUS(warning(
                    Subject.APPLICATION,
                    "{name} sends more than its responses declare",
                    "{endpoint} sent surplus bytes after the end of a response, which on a reused"
                            + " connection would corrupt the next response. To prevent this, connections to this instance"
                            + " will not be reused for the next {minutes} minutes.",
                    "Fix the application: Content-Length must count bytes rather than characters, a response to HEAD"
                            + " must have no body, and the body of each request must be read.")
            .withCondition("surplus")),
    UNTRUSTED_PROXY(warning(
            "proxy",
            "{name} seems to be a proxy, but is not trusted",
            "Requests from {name} name other clients, for example in X-Forwarded-For. An address rule admits {name},"
                    + " but did not admit such a client in the last hour.",
            "If {name} is your proxy, add it to trusted-proxies, so that rules, bans and logs see only its clients.")),
    ERRORS_FROM_ENDPOINT(error(
                    Subject.APPLICATION,
                    "Requests to {name} fail",
                    "The errors come from {endpoint}, although it passes its checks.",
                    "Check the application's log, or drain that instance.")
            .withCondition(Problem.FAILING)),
    ERRORS_FROM_LAST_ENDPOINT(error(
                    Subject.APPLICATION,
                    "Requests to {name} fail",
                    "The errors come from {endpoint}, although it passes its checks.",
                    "Check the application's log.")
            .withCondition(Problem.FAILING)),
    ERRORS_FROM_APPLICATION(error(
                    Subject.APPLICATION,
                    "Requests to {name} fail",
                    "The application itself answers with errors.",
                    "Check the application's log and the services that it depends on, such as a database.")
            .withCondition(Problem.FAILING)),
    RESPONSES_INVALID(error(
                    Subject.APPLICATION,
                    "Requests to {name} fail",
                    "The application resets connections or sends invalid responses ({cause}).",
                    "Check the application's log, and make sure that its 'protocol' setting is correct (for"
                            + " example, 'https').")
            .withCondition(Problem.FAILING)),
    RESPONSES_TIMED_OUT(error(
                    Subject.APPLICATION,
                    "Requests to {name} fail",
                    "The application does not respond in time ({cause}).",
                    "Make the application faster, or raise timeouts.first-byte.")
            .withCondition(Problem.FAILING)),
    APPLICATION_OVERLOADED(error(
                    Subject.APPLICATION,
                    "Requests to {name} fail",
                    "The application receives more requests than it is allowed to handle at once ({cause}).",
                    "Add an instance, or raise max-in-flight.")
            .withCondition(Problem.FAILING)),
    REQUESTS_NOT_FORWARDED(error(
                    Subject.APPLICATION,
                    "Requests to {name} fail",
                    "The load balancer cannot complete the requests ({cause}).",
                    "Run 'scrimp status {name}' to see the latest failures.")
            .withCondition(Problem.FAILING)),
    APPLICATION_SLOW(error(
                    Subject.APPLICATION,
                    "{name} hangs or is too slow",
                    "Visitors wait for responses or give up, and hardly any are answered in time.",
                    "Check its load and its database, or restart it. 'scrimp logs {name}' shows the requests.")
            .withCondition(Problem.SLOW)),
    QUEUE_TOO_SLOW(error(
                    Subject.APPLICATION,
                    "{name} is too slow",
                    "Visitors wait in the queue, because the application is at its limit of concurrent requests.",
                    "Add an instance, or raise max-in-flight.")
            .withCondition(Problem.SLOW)),
    VERSION_HELD_BACK(error(
            Subject.APPLICATION,
            "Version {version} of {name} is held back",
            "Version {description}.",
            "To serve {version} instead, run '{promote}' on a load balancer.")),
    VERSION_STANDING_IN(warning(
                    Subject.APPLICATION,
                    "{name} is running on a standby version",
                    "Version {description}.",
                    "Restart the unavailable version. To stay with {version}, run '{promote}' on a load balancer.")
            .withCondition(Problem.VERSION)),
    VERSION_ROLLED_BACK(warning(
                    Subject.APPLICATION,
                    "Version {version} of {name} was rolled back",
                    "Version {description}.",
                    "Stop this version. If the rollback was a false alarm, run '{promote}' on a load balancer.")
            .withCondition(Problem.VERSION)),
    APPLICATIONS_DRAINED(warning(
            "drain",
            "{machine} is drained",
            "These applications are out of service: {applications}.",
            "Run 'scrimp drain --undo' on that machine to put them back into service.")),
    HOST_NAME_UNRESOLVED(warning(
            "host name",
            "{machine} cannot resolve {name}",
            "The host name no longer resolves, so its last known addresses remain in use.",
            "Correct the name in the application's address, or fix the DNS server.")),
    SHARED_ADDRESS_LOCAL(
            error(
                    "application",
                    "{machine} cannot reach {name}",
                    "{address} means the machine where it was saved, so this load balancer does not use it.",
                    "On the load balancer where it runs, make that its only target with 'scrimp add {target}'. Or give it an address that is the same for all machines.")),
    DIRECTORIES_UNSUPPORTED(error(
            Subject.APPLICATION,
            "{name} cannot be served",
            "{machine} cannot serve {directory}, because Scrimp was built without the 'files' module.",
            "Install a complete build.")),
    CONNECTIONS_NOT_ACCEPTED(error(
            Subject.APPLICATION,
            "{name} cannot accept connections",
            "{machine} cannot accept connections ({error}).",
            "Raise the limit on open files (ulimit -n).")),
    SOCKET_UNUSABLE(error(
            Subject.APPLICATION,
            "{name} cannot use its socket",
            "{machine} cannot use unix:{socket} ({error}).",
            "Start the program that listens on the socket, and allow the user {user} to write to the socket.")),
    SOCKET_CLOSED(error(
            Subject.APPLICATION,
            "{name} is not listening",
            "The application does not answer at unix:{socket} on {machine} ({error}).",
            "Start the application.")),
    SOCKET_BUSY(error(
            Subject.APPLICATION,
            "{name} is overloaded",
            "The application does not answer at unix:{socket} on {machine} ({error}).",
            "Give the application more workers or a longer listen backlog.")),
    PATH_IN_HOME_DIRECTORY(error(
            Subject.APPLICATION,
            "{name} is in a home directory",
            "{machine} cannot use {path} ({error}), because this service cannot see home directories.",
            "Move it elsewhere, for example to /srv.")),
    LOCAL_CONNECTION_LIMIT(warning(
            "files and sockets",
            "{machine} is refusing connections to files and sockets",
            "The process is close to its limit of {limit} connections, which is determined by its memory.",
            "Give this process a larger heap.")),
    BACKEND_NOT_RESPONDING(warning(
                    "backend",
                    "The backend on {host} does not answer",
                    "It has stopped responding at {address}.",
                    "Check that the machine is running and that its network works.")
            .withCondition(Problem.AWAY)),
    BACKEND_REPORTS_PROBLEM(warning("backend", "{machine} reports a problem", "This concerns {object}.", "")),
    BACKEND_REPORT_UNKNOWN(warning(
            "backend",
            "{machine} reports a problem",
            "The problem has the code {code}, which this version of Scrimp does not recognize.",
            "Run 'scrimp status' on {machine}.")),
    BACKEND_REPORT_TRUNCATED(error(
            "backend",
            "{machine} has further problems",
            "That machine has more problems than it can report to the load balancers, so some are"
                    + " not listed here.",
            "Run 'scrimp status' on {machine}.")),
    BALANCER_NOT_RESPONDING(warning(
                    "load balancer",
                    "{name} does not answer",
                    "The load balancer has stopped responding at {address}.",
                    "Check that the machine is running and that its network works.")
            .withCondition(Problem.AWAY)),
    ROUTE_CLOSED(passed("closed routes", "{description}")),
    PROTECTION_LOST(warning(
                    "protection",
                    "{applications} lost protection",
                    "{losses} This was noticed by {balancer}.",
                    "If you did not intend this, put the protection back. In either case, this message is shown for a day.")
            .withCondition(Problem.OPENED)),
    DEFAULT_FILTERS_LOST(error(
            "load balancer",
            "The load balancer {name} answers requests with 503",
            "Access was restricted for all applications with {filters}, which is no longer there.{advice}",
            "Put it back, and reload or restart if it is a file or a variable. To serve without it, run"
                    + " 'scrimp reopen defaults' on {name}. If --replace was refused, run 'scrimp reload' first.")),
    DEFAULT_FILTERS_OMITTED(error(
            "load balancer",
            "The new configuration of {name} lacks protection",
            "Access is restricted for all applications with {filters}, and an omission does not end that.{advice}",
            "Put it back. To serve without it, run 'scrimp reopen defaults' on {name}, and reload again.")),
    DEFAULT_FILTERS_MISSING(
            error(
                    "load balancer",
                    "The load balancer {name} answers requests with 503",
                    "The configuration file of {other} restricts access to all applications with {filters}, and this load"
                            + " balancer has no filter of that kind.",
                    "To take it over, remove that key from the configuration of {name} and from its local-settings, or add"
                            + " the filter there, and run 'scrimp reload'. To serve without it, run 'scrimp reopen defaults' on {name}.")),
    DEFAULT_FILTERS_UNREAD(error(
            "load balancer",
            "The load balancer {name} answers requests with 503",
            "{other} restricts access to all applications with {filters}, and this load balancer has never read the"
                    + " store that holds that document.",
            "Give {name} the same setting 'store' as {other} and restart it, or let it reach the database. To serve"
                    + " without the filters, run 'scrimp reopen defaults' on {name}. A later change to that document"
                    + " closes it again.")),
    SETTING_OUTDATED(warning(
            "load balancer",
            "The load balancer {name} keeps outdated settings in force",
            "The configuration of {other} has a later version of {settings}, but that of {name} has its own, which wins"
                    + " there. A user or an address that you have removed may still be admitted.",
            "Delete the copy on {name}, and run 'scrimp reload' there. If the difference is intended, write"
                    + " {line} into its configuration file instead.")),
    SETTING_REMOVED_ELSEWHERE(
            warning(
                    "load balancer",
                    "The load balancer {name} keeps removed settings in force",
                    "You have removed {settings} from the configuration of {other}, but that of {name} has a copy, which holds on"
                            + " all load balancers.",
                    "Delete the copy on {name}, or save its configuration file again to confirm it. Then run 'scrimp reload' there.")),
    SETTING_NOT_SHARED(warning(
            "load balancer",
            "The load balancer {other} lacks settings of {name}",
            "The two differed in {settings} when they were upgraded, and that difference has been kept.",
            "Write {line} into the configuration file of {name}, leave out the keys that all load balancers should"
                    + " get, and run 'scrimp reload' there.")),
    SETTINGS_HELD_BACK(warning(
            "load balancer",
            "The configuration of {name} does not reach the other load balancers",
            "The file {file} is missing, empty or older than before, so the other load balancers keep its former settings.",
            "Put the current file back. If the change is intended, save the file again, with at least an empty object in"
                    + " it. Then reload or restart {name}.")),
    SETTINGS_OF_FORMER_MACHINE(warning(
            "load balancer",
            "Settings of the former load balancer {name} are still in force",
            "{name} has left the cluster, and no other configuration has its settings {settings}.",
            "Add those that you need to the configuration of another load balancer, and reload that. Then run"
                    + " 'scrimp config drop-settings {name}'.")),
    ADOPTED_SETTING_NEEDS_RESTART(warning(
            "setting",
            "{machine} needs a restart",
            "The setting {name} has changed on another load balancer, and takes effect here only after a restart.",
            "Restart this load balancer.")),
    SETTING_UNUSABLE(error(
            "setting",
            "{machine} cannot use the setting {name} of {other}",
            "{error}",
            "Correct the configuration of either load balancer, and run 'scrimp reload' there. If {other} runs a newer"
                    + " release, upgrade this one.")),
    SETTING_OF_ONE_MACHINE(warning(
            "setting",
            "{machine} cannot use the setting {name} of {other}",
            "It names a directory, a socket or a local address, which only {other} can reach.",
            "On {other}, move a static backend to 'applications', which all load balancers reach. Give a login an"
                    + " 'application', or an address that is the same for all machines.")),
    GUARDS_DAMAGED(error(
            "load balancer",
            "The load balancer {name} answers requests with 503",
            "Both copies of its record of protected routes are damaged, so it serves only the applications that ask every"
                    + " visitor for a password, a login or an allowed address.",
            "Start another load balancer of the cluster, which repairs the record. Otherwise, check that your applications have"
                    + " the protection that you want, and run 'scrimp reopen damaged' on {name}.")),
    NEVER_CAUGHT_UP(error(
            "load balancer",
            "The load balancer {name} answers every request with 503",
            "It has never received the shared settings of its cluster, so it does not know which applications have"
                    + " a password.",
            "Let it reach the cluster port of a load balancer that has them. To start alone, without the passwords and"
                    + " other settings from the console, delete {file} and restart it.")),
    CATCH_UP_UNFINISHED(error(
            "load balancer",
            "The load balancer {name} answers every request with 503",
            "It is connected to another load balancer, but has not received and saved all settings that protect"
                    + " applications. It is waiting for {missing}, and keeps asking.",
            "If this lasts, check that neither machine is overloaded, that both have the same 'store' setting, and"
                    + " that {name} can write to its state directory. To serve without the missing settings, delete"
                    + " {file} and restart it.")),
    FIRST_MEETING(error(
            "load balancer",
            "The load balancer {name} answers 503 for new routes",
            "It has met {peers} for the first time, and still lacks the settings with which applications are protected"
                    + " there. It keeps asking, and serves only the definitions that it had before.",
            "If this lasts, check that both run the same version with the same 'store' setting, and that neither machine"
                    + " is overloaded. To serve without those settings, stop the other one, then delete {file} and"
                    + " restart {name}.")),
    CLOSED_WITH_BALANCER(error(
            Subject.APPLICATION,
            "{name} answers 503 at {machine}",
            "That load balancer may lack the application's protection.",
            "Run 'scrimp status' to see what the load balancer on {machine} needs.")),
    TRUSTED_PROXIES_LOST(error(
            Subject.APPLICATION,
            "{name} answers 503 at {machine}",
            "The trusted proxies included {proxies}, but {file} is now missing or restored to an older state. Every client of such a proxy"
                    + " would have its address, which the application admits.",
            "Put the file back, and restart. If there is no such proxy any more, run 'scrimp reopen defaults' on"
                    + " {machine}.")),
    BALANCER_GONE(warning(
                    "load balancer",
                    "The load balancer {name} is gone",
                    "It left the cluster without shutting down properly.",
                    "Restart it, or repair the network. If the load balancer is gone for good, send DELETE to"
                            + " /api/v1/load-balancers/{id}.")
            .withCondition(Problem.AWAY)),
    BALANCER_ISOLATED(error(
            "seeds",
            "{machine} cannot find its cluster",
            "This load balancer is not connected to any other load balancer, and no backend has"
                    + " announced an application to it.",
            "")),
    CLUSTER_OPEN(error(
                    "cluster-secret",
                    "Anybody can join the cluster",
                    "The cluster has no secret, so anyone who can reach its port can join and take over any domain.",
                    "Set the same cluster-secret on all members and restart them. 'scrimp config secret' generates one."
                            + " To keep the cluster open, set 'open-cluster: true' on each load balancer and restart it.")
            .withCondition("open")),
    SEED_NOT_PUBLISHED(warning(
                    "seeds",
                    "{machine} cannot publish its address",
                    "New members might be unable to find this load balancer: {error}.",
                    "Correct provider-config, or give the load balancer write access to the location that"
                            + " provider-config names.")
            .withCondition("unpublished")),
    STANDARD_PORTS_UNAVAILABLE(warning(
            "standard ports",
            "{machine} does not serve the standard ports",
            "Applications are served on port {port} by default, because {errors}.",
            "Free the ports that are in use, and restart Scrimp. If permission is denied, run Scrimp as root or"
                    + " set 'sysctl net.ipv4.ip_unprivileged_port_start=80'. To stay on a non-standard port,"
                    + " set 'listen-port' for each application.")),
    CLUSTER_ADDRESS_UNUSABLE(error(
            "address",
            "The new cluster address cannot be used",
            "{error}.",
            "Correct the setting, or try again when the address is available.")),
    LIST_FILE_MISSING(error(
            "list",
            "The address list {path} does not exist",
            "No other load balancer could send it, so clients would get 503.",
            "Create the file, or correct its path.")),
    LISTEN_ADDRESS_UNUSABLE(error(
            "listen address",
            "The new listen-address cannot be used",
            "Clients cannot be served on {name}, because {reason}.",
            "Correct listen-address, or try again when the address is available.")),
    PORT_IN_USE(error(
            "listener",
            "Port {name} on {machine} is in use",
            "The {error}.",
            "Stop that program, choose another port, or set listen-address to addresses that it does not use.")),
    PORT_NOT_PERMITTED(error(
            "listener",
            "Port {name} on {machine} requires privileges",
            "The {error}.",
            "Run Scrimp as root, run 'setcap cap_net_bind_service=+ep' on the java binary, or set 'sysctl"
                    + " net.ipv4.ip_unprivileged_port_start=0'. In a Compose file, put that setting under 'sysctls'.")),
    CHANGE_NOT_APPLIED(error(
            "routes",
            "{machine} cannot apply a change",
            "The routes cannot be updated: {error}. Until a retry succeeds, {consequence}.",
            "Remove the application that causes it with 'scrimp remove NAME', or edit its file."
                    + " If memory is short, raise limits.memory and restart the load balancer. Otherwise, please report"
                    + " the error in its log.")),
    PORT_NOT_BOUND(error(
            "listener",
            "Port {name} on {machine} cannot be opened",
            "The {error}.",
            "Check the address, or choose another port.")),
    HTTP3_UNAVAILABLE(error("listener", "{machine} cannot serve HTTP/3", "{error}.", "Turn off http3.")),
    PROXY_SETTING_REJECTED(warning(
            "upstream",
            "The proxy on {machine} rejected a setting",
            "The setting for {object} cannot be applied: {error}.",
            "")),
    UDP_PORT_CONFLICT(error(
            Subject.APPLICATION,
            "{name} uses the same port as the load balancer",
            "The application and the load balancer cannot both use port {port}/udp on one machine.",
            "Change one of the two ports.")),
    NO_SOURCE_ADDRESS(warning(
            "endpoint",
            "Clients are not connected to {name} on {machine}",
            "This machine has no address of that IP version except loopback, so the application would take every client"
                    + " for a local program.",
            "If the application listens there, let it use the other IP version, or give it an 'allow' list.")),
    TUNNEL_TO_ADMIN_PORT(error(
            "port",
            "Port {name} on {machine} cannot be tunnelled",
            "The port is this backend's admin address.",
            "Correct the application's port, or change admin-address.")),
    TUNNEL_TO_BALANCER_DOWN(warning(
            "tunnel to",
            "The tunnel from {machine} to {name} does not work",
            "The tunnel is down ({error}), so that load balancer cannot send requests through it.",
            "Check that the load balancer is reachable at this address.")),
    TUNNEL_FROM_BACKEND_DOWN(error(
            "tunnel of",
            "The tunnel of {name} does not work",
            "The tunnel is down, so the applications on that machine get no requests.",
            "Run 'scrimp status' on that machine to see why.")),
    TUNNEL_LIMIT_REACHED(error(
            "tunnel of",
            "The tunnel of {name} was refused",
            "The backend's applications are not served, because a limit on tunnels has been"
                    + " reached. A load balancer accepts at most {limit} tunnels.",
            "Free some tunnels by setting 'tunnel' to 'off' on backends that the load balancer can"
                    + " reach directly. Then restart the refused backend.")),
    TOO_MANY_PROBLEMS(warning(
                    "list",
                    "There are too many problems to list",
                    "{count} more problems are not shown. They will appear as the listed ones are solved.",
                    "")
            .withCondition(Problem.FULL));

    private final Definition definition;

    RoutingProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
