package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.platform.certificates.TlsMaterial;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What the planner has to know about this load balancer.
 *
 * @param ownCluster the names of this cluster's load balancers, as in {@link
 *     io.scrimplb.app.model.application.Branch#path}
 * @param unreachable the endpoints of absent members that did not accept a connection
 * @param knowsProtection false if this load balancer may lack access filters that its cluster has. All routes then answer 503
 * @param knownDefinitions if present, it may lack those filters for all other definitions, which are then not served
 * @param knowsGuards false if saved guards are lost. Only the applications that restrict all requests are then served
 * @param missingDefaults see {@link DefaultsCheck#missing}. An application that lacks one answers its requests with 503
 * @param lostProxies see {@link DefaultsCheck#lostProxies}. An application that admits one of them answers 503
 * @param heapLimitBytes the heap that the served applications may need together; see {@link HeapLimit}
 * @param unreadHosts the hosts of the protected definitions of machines whose announcements are not read
 */
public record PlanSettings(
        RegistryPolicy policy,
        EndpointAddressRules addresses,
        TlsMaterial material,
        Set<String> ownCluster,
        Set<InetSocketAddress> unreachable,
        boolean knowsProtection,
        Optional<KnownDefinitions> knownDefinitions,
        boolean knowsGuards,
        List<Restriction> missingDefaults,
        List<String> lostProxies,
        long heapLimitBytes,
        Set<String> unreadHosts) {}
