package io.scrimplb.app.platform.metrics;

import io.scrimplb.app.platform.metrics.Metrics.Descriptor;

/** The metrics for the cluster, the tunnels and the shared configuration. Feature modules declare their own metrics. */
public final class AppMetrics {
    public static final Descriptor MESSAGES_REFUSED = new Descriptor(
            "scrimp_member_messages_refused_total", "Messages and connections that were refused on the cluster port.");
    public static final Descriptor MESSAGES_DROPPED = new Descriptor(
            "scrimp_member_messages_dropped_total",
            "Messages between members that were dropped because the recipient was slow or had left.");
    public static final Descriptor TUNNELS = new Descriptor(
            "scrimp_tunnels",
            "Open tunnels. A load balancer counts tunnels from backends, and a backend counts tunnels to"
                    + " load balancers.");
    public static final Descriptor MEMBERS =
            new Descriptor("scrimp_members", "Members of the cluster, including this one.");
    public static final Descriptor MEMBER_CHANGES =
            new Descriptor("scrimp_member_changes_total", "Members that joined, left or stopped answering.");
    public static final Descriptor SEED_PUSHES =
            new Descriptor("scrimp_seed_push_total", "Attempts to publish the address of this load balancer.");

    private AppMetrics() {}
}
