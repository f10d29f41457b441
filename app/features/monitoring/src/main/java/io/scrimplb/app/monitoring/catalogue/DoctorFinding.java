package io.scrimplb.app.monitoring.catalogue;

import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.passed;
import static io.scrimplb.app.model.problem.ProblemCode.unknown;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.problem.ProblemCode;

/**
 * The findings that {@code scrimp doctor} can report. The first argument of each definition names the check under which
 * it is listed, such as "ports".
 */
public enum DoctorFinding implements ProblemCode {
    CHECK_TIMED_OUT(unknown("doctor", "The check took too long.", "")),
    CHECK_FAILED(unknown("doctor", "The check failed: {error}.", "")),
    CHECK_INTERRUPTED(unknown("doctor", "The check was interrupted.", "")),
    FINDINGS_OMITTED(unknown("doctor", "{count} more findings are not shown.", "")),
    PROCESS_NOT_RUNNING(error(
            "process",
            "Scrimp is not running",
            "No process answers at {addresses}, so only offline checks were run.",
            "Start it with '{command}'. If it is already running, pass its address with --admin-address.")),
    CONFIGURATION_VALID(passed("configuration", "{file} is valid.")),
    CONFIGURATION_DEFAULT(passed("configuration", "There is no configuration file, so the defaults apply.")),
    CONFIGURATION_ERROR(error("configuration", "The configuration has an error", "{error}.", "")),
    CONFIGURATION_WARNING(warning("configuration", "The configuration needs attention", "{warning}.", "")),
    SINGLE_MACHINE(passed("machines", "No other machine is connected.")),
    CLUSTER_MEMBERS(passed("cluster", "The cluster has {balancers} and {backends}.")),
    BACKEND_JOINED(passed("machines", "This backend has joined {balancers}.")),
    BACKEND_NOT_JOINED(error(
            "machines",
            "This backend has found no load balancer",
            "Its applications get no requests.",
            "Start a load balancer, or correct --join or the seed provider.")),
    PORTS_FREE(passed("ports", "These ports are free: {ports}.")),
    PORT_OCCUPIED(error(
            "ports",
            "Port {port} is not available",
            "The port is needed for {purpose}, but is in use by {program}.",
            "Stop that program, or choose another port. If it has a port for clients on only some addresses, set"
                    + " listen-address to the others.")),
    PORT_UNUSABLE(error(
            "ports",
            "Port {port} is not available",
            "The port is needed for {purpose}, but cannot be bound: {error}.",
            "Remove the cause, or choose another port.")),
    PORT_PRIVILEGED(error(
            "ports",
            "Port {port} is not available",
            "The port is needed for {purpose}, but this user is not allowed to bind it.",
            "Run Scrimp as root, or set 'sysctl net.ipv4.ip_unprivileged_port_start={number}'.")),
    PORTS_NOT_VERIFIED(unknown("ports", "This machine listens on {ports}. Firewalls were not tested.", "")),
    UDP_PORTS_NOT_VERIFIED(unknown(
            "ports",
            "This machine listens on UDP {ports}.",
            "Allow UDP in the firewalls of this machine and its network, and test with a real client.")),
    SEED_FROM_FUTURE(warning(
            "clock",
            "The clocks differ",
            "The load balancer at {seed} published its address with the timestamp {time}, but this"
                    + " machine's clock shows only {now}.",
            "Turn on NTP on both machines (timedatectl set-ntp true).")),
    VERSIONS_AGREE(passed("versions", "{peer} runs the same version, {version}.")),
    VERSIONS_DIFFER(warning(
            "versions",
            "The load balancers run different versions",
            "{peer} runs version {other}, and this load balancer runs {version}.",
            "Upgrade the older one.")),
    NO_SEEDS(passed(
            "seeds",
            "No seeds (addresses of other load balancers) are configured. Other machines can join with --join.")),
    SEEDS_REACHABLE(passed("seeds", "Every seed answers ({count} checked).")),
    SEED_PUBLISHED(passed("seeds", "The address of this load balancer was published to {location} {seconds} s ago.")),
    SEED_NEVER_PUBLISHED(error(
            "seeds",
            "The address of this load balancer is not published",
            "It has not been written to {location}: {error}.",
            "Check provider-config, and make sure that this load balancer can write to that location.")),
    SEED_NOT_RENEWED(error(
            "seeds",
            "The published address of this load balancer is outdated",
            "The address stored in {location} has not been refreshed since {time}: {error}.",
            "Check provider-config, and make sure that this load balancer can write to that location.")),
    SEEDS_UNREADABLE(error(
            "seeds",
            "New members cannot find the load balancers",
            "The seeds cannot be read: {error}.",
            "Check provider-config.")),
    SOME_SEEDS_UNREACHABLE(warning(
            "seeds",
            "Some seeds are unreachable",
            "No member answers at {addresses}.",
            "Start a load balancer at each address, or remove the address from the seeds.")),
    ALL_SEEDS_UNREACHABLE(error(
            "seeds",
            "New members cannot join",
            "No member answers at {addresses}.",
            "Start a load balancer at that address, open the port in its firewall, or correct the address.")),
    NO_APPLICATIONS(warning(
            "applications",
            "There is no application yet",
            "The load balancer has nothing to serve.",
            "Run 'scrimp add NAME=PORT,DOMAIN', or start a backend on another machine.")),
    NO_APPLICATIONS_OFFERED(
            warning(
                    "applications",
                    "There is no application yet",
                    "This backend has nothing to offer.",
                    "Define an application with --app NAME=PORT, under 'applications' in the configuration, or with 'scrimp add'.")),
    APPLICATIONS_LISTENING(passed("applications", "{count} of {total} applications accept connections.")),
    APPLICATIONS_LISTENING_OR_ASLEEP(
            passed("applications", "{count} of {total} applications accept connections or start on demand.")),
    OFFERED_APPLICATIONS_LISTENING(passed("applications", "Connections are accepted by {applications}.")),
    APPLICATION_ASLEEP(passed("applications", "{application} is stopped on purpose and was not checked.")),
    UDP_APPLICATIONS_NOT_VERIFIED(unknown(
            "applications",
            "No problem was found with {applications}, but only a real client can tell whether a UDP application answers.",
            "")),
    ADVERTISED_PORT_CLOSED(error(
            "applications",
            "{applications} cannot be reached",
            "Nothing accepts connections at {address}.",
            "Check that the application is running and listens on that address, not just on"
                    + " 127.0.0.1. If the address is wrong, set advertise-address.")),
    REQUESTS_NORMAL(passed("requests", "No application has a high error rate or is slower than usual.")),
    REQUESTS_SLOW(warning(
            "requests",
            "An application is slower than usual",
            "{measurement}.",
            "Check the application's log and the services that it depends on, such as a database.")),
    AUTH_ENFORCED(passed(
            "auth",
            "This load balancer found no way to bypass authentication. Run 'scrimp doctor' on the backends to"
                    + " check their ports too.")),
    AUTH_SHARED_ENDPOINT(warning(
            "auth",
            "{application} can be reached without auth",
            "{other} forwards requests to the same instance without requiring authentication.",
            "Give both applications the same 'auth' filter. Alternatively, merge the applications and"
                    + " exempt the public paths with an 'unless' condition.")),
    AUTH_PUBLIC_ENDPOINT(warning(
            "auth",
            "{application} can be reached without auth",
            "The application runs at the public address {address}, so clients can bypass the load balancer.",
            "Allow only the load balancers through the application's firewall, or use a tunnel.")),
    AUTH_OPEN_PORT(warning(
            "auth",
            "{application} can be reached without auth",
            "The application listens at port {port} on all addresses of this machine, so clients can bypass the load"
                    + " balancer.",
            "Make the application listen only on the address that the load balancer uses, or close the port in the"
                    + " firewall.")),
    AUTH_CLEAR_TEXT(warning(
            "auth",
            "Logins to {application} are not encrypted",
            "Passwords or session cookies are sent in clear text at port {port}.",
            "Use certificates, and remove plain-http and plain-ports.")),
    NO_CERTIFICATES(passed("certificates", "There are no certificates. All ports serve plain HTTP, TCP or UDP.")),
    CERTIFICATES_VALID(passed(
            "certificates",
            "All certificates are valid and cover all domains. The next to expire is {certificate}, in {days}"
                    + " days.")),
    ONLY_BEHIND_CLOUDFLARE(
            unknown(
                    "certificates",
                    "Only behind Cloudflare: {domains}. Browsers that connect directly refuse an origin certificate.",
                    "If a domain does not use Cloudflare's proxy, run 'scrimp certs' to see why it has no automatic certificate.")),
    CERTIFICATE_FILES_VALID(passed("certificates", "The certificate files are readable and valid.")),
    CERTIFICATE_FILE_ERROR(error("certificates", "A certificate file cannot be used", "{error}.", "")),
    CERTIFICATE_FILE_WARNING(warning("certificates", "A certificate file needs attention", "{warning}.", "")),
    NO_DOMAINS(passed("dns", "No application has a domain that needs a DNS record.")),
    DNS_CORRECT(passed("dns", "DNS points to a load balancer for {domains}.")),
    DNS_RECORD_MISSING(warning(
            "dns",
            "A domain cannot be resolved",
            "DNS has no address for {domains}.",
            "Add a record that points to {address}.")),
    DNS_POINTS_ELSEWHERE(warning(
            "dns",
            "A domain points elsewhere",
            "DNS does not point to a load balancer for {domains}.",
            "Point the {type} record to {address}. Ignore this if the record intentionally points to a proxy.")),
    DNS_NOT_VERIFIED(unknown("dns", "Check that DNS points to your server's public address: {domains}.", "")),
    DNS_LOCAL_NOT_VERIFIED(unknown(
            "dns",
            "This machine cannot resolve {domains}, but local names may be known only to your clients.",
            "If clients cannot connect, enter {address} in your router's DNS or in their hosts files.")),
    DNS_TIMED_OUT(unknown("dns", "The name servers did not answer in time for some domains.", "")),
    FILE_LIMIT_SUFFICIENT(
            passed("limits", "The limit on open files is {limit}, which is enough for {connections} connections.")),
    FILE_LIMIT_UNKNOWN(unknown("limits", "This system does not report its limit on open files.", "")),
    FILE_LIMIT_LOW(warning(
            "limits",
            "The limit on open files is too low",
            "The limit on open files is {limit}, which is too low for {connections} connections.",
            "Raise the limit ({advice}), or lower limits.connections.")),
    FILE_LIMIT_NEAR(error(
            "limits",
            "The process is running out of file descriptors",
            "{open} of {limit} files are open. Once the limit is reached, new connections will be refused.",
            "Raise the limit ({advice}).")),
    CONNECTION_LIMIT_NEAR(warning(
            "limits",
            "The connection limit is nearly reached",
            "{open} of {limit} client connections are open.",
            "Raise limits.connections if the machine has memory to spare, or add a load balancer.")),
    HEAP_SUFFICIENT(passed("memory", "The heap has enough free space. Its limit is {limit} MB.")),
    HEAP_NEARLY_FULL(warning(
            "memory",
            "The heap is nearly full",
            "{used} of {limit} MB are in use after garbage collection.",
            "Give the JVM more memory (-Xmx), or lower limits.connections.")),
    DISK_SUFFICIENT(passed("disk", "There is enough free disk space.")),
    DISK_NOT_VERIFIED(unknown("disk", "The free space at {path} cannot be determined: {error}.", "")),
    DISK_NEARLY_FULL(warning(
            "disk",
            "The disk is nearly full",
            "Only {free} MB are free at {path}, which holds {purpose}.",
            "Free some disk space.")),
    NO_WEBHOOKS(passed("alerts", "No webhook is configured, so no alerts are sent.")),
    WEBHOOKS_WORKING(passed("alerts", "No webhook has refused an alert."));

    private final Definition definition;

    DoctorFinding(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
