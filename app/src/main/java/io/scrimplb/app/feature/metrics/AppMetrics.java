package io.scrimplb.app.feature.metrics;

import io.scrimplb.app.feature.metrics.Metrics.Descriptor;

/** The metrics that {@code docs/reference/metrics.md} lists beside those of the traffic. Each feature registers its own. */
public final class AppMetrics {
    public static final Descriptor MESSAGES_REFUSED = new Descriptor(
            "scrimp_member_messages_refused_total", "Messages and connections that were refused on the cluster port.");
    public static final Descriptor MESSAGES_DROPPED = new Descriptor(
            "scrimp_member_messages_dropped_total",
            "Messages between members that were dropped because the other one is slow or gone.");
    public static final Descriptor CERTIFICATE_EXPIRY = new Descriptor(
            "scrimp_certificate_expiry_seconds", "Time until a certificate expires. Negative after that.");
    public static final Descriptor ACME_ORDERS =
            new Descriptor("scrimp_acme_orders_total", "Finished certificate orders of this load balancer.");
    public static final Descriptor ACME_LEADS =
            new Descriptor("scrimp_acme_leads", "1 on the load balancer that orders certificates, 0 on the others.");
    public static final Descriptor PASSWORD_CHECKS = new Descriptor(
            "scrimp_password_checks_total",
            "Passwords that were not remembered: hashed and right or wrong, or refused because too many wait.");
    public static final Descriptor LEASES =
            new Descriptor("scrimp_leases", "Applications that were announced with a lease.");
    public static final Descriptor BANS = new Descriptor("scrimp_bans", "Addresses and networks that are banned.");
    public static final Descriptor TUNNELS = new Descriptor(
            "scrimp_tunnels", "Open tunnels: from backends at a load balancer, to load balancers at a backend.");
    public static final Descriptor CONFIG_CONFLICTS = new Descriptor(
            "scrimp_config_conflicts",
            "Documents of the shared configuration that were changed on both sides of a partition.");
    public static final Descriptor CONFIG_WAY = new Descriptor(
            "scrimp_config_way", "1 for the way by which changes of the database arrive now. Only with PostgreSQL.");
    public static final Descriptor CONFIG_SERIAL = new Descriptor(
            "scrimp_config_serial",
            "Serial of the latest change of the database that is in force. Only with PostgreSQL.");
    public static final Descriptor MAINTENANCE = new Descriptor(
            "scrimp_maintenance", "1 for an application that is closed for maintenance. Others have no series.");
    public static final Descriptor BUFFER_MEMORY = new Descriptor(
            "scrimp_buffer_memory_bytes", "Memory for network buffers, including what is kept for later.");
    public static final Descriptor BUFFERS_WAITING = new Descriptor(
            "scrimp_buffers_waiting_bytes", "Memory of network buffers that wait for slow clients and applications.");
    public static final Descriptor MEMORY_BUDGET_USED = new Descriptor(
            "scrimp_memory_budget_used_ratio",
            "Part of the memory for connections that is in use. At 1, connections are closed.");
    public static final Descriptor STALLED_CLOSED = new Descriptor(
            "scrimp_stalled_connections_closed_total",
            "Connections that were closed because the memory for connections was used up.");
    public static final Descriptor DNS_QUERIES = new Descriptor("scrimp_dns_queries_total", "DNS queries.");
    public static final Descriptor DNS_ADDRESSES =
            new Descriptor("scrimp_dns_addresses", "Addresses of load balancers that DNS hands out.");
    public static final Descriptor VIRTUAL_IP_HELD = new Descriptor(
            "scrimp_virtual_ip_held", "1 on the load balancer that holds the virtual IP, 0 on those that wait for it.");
    public static final Descriptor ORCHESTRATOR_MASTER =
            new Descriptor("scrimp_orchestrator_master", "1 on the master, 0 on the other orchestrators.");
    public static final Descriptor ORCHESTRATOR_TERM = new Descriptor(
            "scrimp_orchestrator_term", "The term that actuators get. Grows with each master that acts; 0 on workers.");
    public static final Descriptor ORCHESTRATOR_DECISIONS =
            new Descriptor("scrimp_orchestrator_decisions_total", "Decisions of this orchestrator as the master.");
    public static final Descriptor MACHINES_WANTED = new Descriptor(
            "scrimp_orchestrator_machines_wanted",
            "Machines that a group should have after its next step, within min and max. Only on the master.");
    public static final Descriptor MACHINES_PRESENT = new Descriptor(
            "scrimp_orchestrator_machines_present",
            "Machines of a group that are in the cluster and not on their way out. Only on the master.");
    public static final Descriptor MEMBERS =
            new Descriptor("scrimp_members", "Members of the cluster, including this one.");
    public static final Descriptor MEMBER_CHANGES =
            new Descriptor("scrimp_member_changes_total", "Members that joined, left or stopped answering.");
    public static final Descriptor SEED_PUSHES =
            new Descriptor("scrimp_seed_push_total", "Attempts to publish the address of this load balancer.");

    private AppMetrics() {}
}
