package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.app.routing.status.SeedStatus;
import java.util.List;
import java.util.Optional;

/** What a load balancer tells the others about itself. Lists that grow with the applications are queried separately. */
record BalancerStatus(
        LocalReport.ProcessEntry process,
        HostReport.Entry host,
        List<MemberEntry> members,
        List<ListenerStatus.Entry> listeners,
        Optional<SeedStatus> seeds,
        ProblemReport problems) {}
