package io.scrimplb.app.fleet.catalogue;

import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.problem.ProblemCode;

/** The problems of DNS, the virtual IP, trees, the database and the orchestrator. */
public enum FleetProblem implements ProblemCode {
    DNS_UPDATE_FAILED(warning(
            "dns",
            "{machine} cannot update DNS",
            "The records of {domain} cannot be updated ({error}). Until an update succeeds, clients"
                    + " get the old addresses.",
            "Check the credentials and the zone of the DNS provider.")),
    DNS_NO_READY_BALANCER(warning(
            "dns",
            "DNS answers from {machine} may be outdated",
            "No load balancer is ready, so DNS queries return the last known addresses, if there are any.",
            "Check /readyz on each load balancer.")),
    DNS_PRIVATE_ADDRESS(warning(
            "dns",
            "DNS answers from {machine} contain a private address",
            "DNS responses include the private address {address} along with public ones. Clients on"
                    + " the Internet cannot connect to that address.",
            "On the load balancer that has this address, set dns.public-addresses, or set"
                    + " dns.hand-out to false to leave it out of DNS.")),
    DNS_REGION_NOT_SERVED(warning(
            "dns",
            "{machine} knows no load balancer for a region",
            "No load balancer is ready in the region {region}, so DNS sends its clients to other load balancers.",
            "Start a load balancer whose dns.region has this name, or remove the region from dns.client-networks.")),
    DNS_PORT_SHARED(warning(
            "dns",
            "{machine} shares its DNS port with another program",
            "The program {program} also listens on the DNS port, and receives some of the queries.",
            "Stop that program, or set dns.address to an address that it does not use.")),
    DNS_PORT_NOT_BOUND(warning(
            "dns",
            "{machine} cannot answer DNS queries",
            "{error}.",
            "If another name server such as systemd-resolved uses the port, set dns.address to one specific"
                    + " address of this host.")),
    DNS_CHALLENGE_PORT_NOT_BOUND(warning(
            "dns",
            "{machine} cannot answer the DNS challenges of its wildcards",
            "{address} cannot be bound ({error}), so the CA cannot validate a wildcard through that address.",
            "If a resolver has port 53 on all addresses, restrict it to loopback. For dnsmasq, set bind-interfaces and"
                    + " listen-address=127.0.0.1. Without root, port 53 needs the capability CAP_NET_BIND_SERVICE.")),
    VIRTUAL_IP_LINK_DOWN(warning(
            "virtual IP",
            "{machine} cannot take the virtual IP",
            "The virtual IP {address} cannot be used here, because {device} is down or has no carrier.",
            "Check the network interface.")),
    VIRTUAL_IP_IN_USE(warning(
            "virtual IP",
            "{machine} cannot take the virtual IP",
            "The virtual IP {address} is already in use on {device}. It is held either by an"
                    + " unrelated host or by a load balancer that this one has lost contact with.",
            "Check the connection to the other load balancers, and make sure that no other host uses the"
                    + " address.")),
    VIRTUAL_IP_NOT_TAKEN(warning(
            "virtual IP",
            "{machine} cannot take the virtual IP",
            "The virtual IP {address} cannot be assigned here ({error}), so another load balancer has to take it.",
            "")),
    PARENT_NOT_FOUND(warning(
            "parents",
            "{machine} has no parent",
            "No parent was found.",
            "Check parents, and make sure that a parent is running.")),
    PARENT_REFUSES(warning("parents", "The parent {parent} reports a problem with {machine}", "", "")),
    PARENT_PORTS_EXHAUSTED(warning(
            "parents",
            "{machine} cannot announce everything to its parents",
            "The parent load balancers cannot reach some versions of {application}. Each version"
                    + " needs its own port, but either parents.ports has no free port or the limit of {limit}"
                    + " ports is reached.",
            "Add more ports to parents.ports, or move applications to another child load balancer.")),
    BRANCH_TOO_MANY_VERSIONS(warning(
            "parents",
            "{machine} cannot announce everything to its parents",
            "{application} has more than {limit} versions. The extra versions get no requests from"
                    + " the parent load balancers.",
            "Stop the versions that are no longer needed.")),
    BRANCH_PATHS_DIFFER(warning(
            "parents",
            "{machine} cannot announce everything to its parents",
            "The domains of {application} use different paths, but the parent load balancers accept"
                    + " only one list of paths per application. As a result, they do not serve some of the"
                    + " domains.",
            "Give all backends of the application the same domains and paths.")),
    BRANCH_CLIENT_CA(warning(
            "parents",
            "{machine} cannot ask for client certificates",
            "{application} requires client certificates (client-ca). This load balancer cannot ask"
                    + " for one when a client connects through a parent load balancer, so such clients get 503.",
            "Set client-ca on the load balancers that clients connect to directly.")),
    DATABASE_NOTIFICATIONS_LOST(warning(
            "shared configuration",
            "{machine} is polling the database",
            "Notifications from the database do not arrive, so this load balancer polls for changes"
                    + " every {seconds} s.",
            "Check whether a firewall or a connection pool in front of the database drops the notifications.")),
    DATABASE_DOWN(warning(
            "shared configuration",
            "{machine} cannot use the database",
            "The database cannot be used ({error}), so this load balancer serves its last good copy of the shared"
                    + " configuration.",
            "Check that the database is running and reachable.")),
    DATABASE_DOWN_WITHOUT_COPY(warning(
            "shared configuration",
            "{machine} cannot use the database",
            "The database cannot be used ({error}). This load balancer runs without the shared"
                    + " configuration, because it has no local copy to fall back on.",
            "Check that the database is running and reachable.")),
    DATABASE_COPY_NOT_SAVED(warning(
            "shared configuration",
            "{machine} cannot save the shared configuration",
            "The local copy of the shared configuration cannot be written to {file} ({error}). If"
                    + " this load balancer restarts while the database is down, it will start without the"
                    + " recent changes.",
            "Check the free space and the permissions of the state directory.")),
    DATABASE_DOCUMENT_INVALID(warning(
            "shared configuration",
            "{machine} ignores a change in the database",
            "Validation failed: {error}.",
            "Correct the document in the database. After an upgrade, run 'scrimp config store migrate' first.")),
    DATABASE_MORE_DOCUMENTS_INVALID(warning(
            "shared configuration",
            "{machine} ignores a change in the database",
            "{count} more documents in the database are not valid.",
            "Correct the documents that are already listed. The remaining ones will then be shown.")),
    SCALING_SUSPENDED(warning(
            "orchestrator",
            "The orchestrator on {machine} cannot scale",
            "The master orchestrator has stopped adding and removing machines.",
            "")),
    SCALING_DOWN_SUSPENDED(warning(
            "orchestrator",
            "The orchestrator on {machine} cannot scale down",
            "The master has stopped removing machines.",
            "")),
    ORCHESTRATOR_IN_MINORITY(warning(
            "orchestrator",
            "The orchestrator on {machine} has no majority",
            "The orchestrator sees only {present} of {known} load balancers. It needs a majority, so"
                    + " that two separated parts of the cluster cannot both scale.",
            "If the other load balancers are gone for good, send POST /api/v1/orchestrator/forget to"
                    + " stop counting them.")),
    ORCHESTRATOR_PRIMARY_AWAY(warning(
            "orchestrator",
            "The primary orchestrator is away",
            "The primary {primary} is away.",
            "Start its orchestrator, or name another member in orchestrator.primary.")),
    ORCHESTRATOR_PRIMARY_AMBIGUOUS(warning(
            "orchestrator.primary",
            "There are several primary orchestrators",
            "{members} each claim to be the primary. Only one of them is allowed to add and remove machines.",
            "Give each host a unique name, and configure the same primary on all orchestrators.")),
    LEDGER_MISSING(warning(
            "orchestrator",
            "The orchestrator on {machine} has no ledger",
            "The orchestrator has no ledger (the list of ordered machines), so it cannot tell whether"
                    + " any machines are still starting. To avoid ordering them twice, it waits {seconds} s"
                    + " before scaling.",
            "If no machines are starting, send POST /api/v1/orchestrator/forget.")),
    LEDGER_NOT_SAVED(warning(
            "orchestrator",
            "The orchestrator on {machine} cannot save its ledger",
            "The ledger (the list of ordered machines) cannot be written to state-dir: {error}.",
            "Check the free space and the permissions of the state directory.")),
    LEDGER_LEASE_TAKEN(warning(
            "orchestrator",
            "The orchestrator on {machine} is waiting for the lease",
            "Another orchestrator holds the database lease, which is the exclusive right to add and"
                    + " remove machines. This one can take over when the lease ends.",
            "")),
    LEDGER_DATABASE_FAILED(warning(
            "orchestrator",
            "The orchestrator on {machine} cannot use the database",
            "The database cannot be used: {error}.",
            "Check that the database is running and reachable.")),
    LEDGER_DATABASE_SLOW(warning(
            "orchestrator",
            "The orchestrator on {machine} cannot use the database",
            "The database does not answer in time.",
            "Check the load on the database and the connection to it.")),
    PROMETHEUS_QUERY_FAILED(warning(
            "prometheus",
            "A Prometheus query from {machine} fails",
            "Prometheus has no value for {query}: {error}.",
            "Check the query, and make sure that Prometheus is running.")),
    SCALING_FAILED(warning(
            "orchestrator",
            "A machine of {group} could not be added or removed",
            "{error}.",
            "Check the machine at its provider.")),
    SCALING_LOAD_UNKNOWN(
            warning("orchestrator", "The load of {group} is unknown", "No machine is removed, because {reason}.", "")),
    SCALING_GROUP_ABANDONED(warning(
            "orchestrator",
            "{group} still has a machine",
            "The group is no longer scaled, so {host} will not be removed automatically and may still cost money.",
            "Remove the machine at its provider, or configure the group again."));

    private final Definition definition;

    FleetProblem(Definition definition) {
        this.definition = definition;
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
