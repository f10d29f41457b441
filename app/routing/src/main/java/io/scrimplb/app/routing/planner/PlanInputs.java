package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The inputs of a plan that decide who may see what. If a plan cannot be made or applied, comparing them tells which
 * applications of the previous spec may still be served. That needs neither the planner nor much memory.
 */
public record PlanInputs(List<Definition> definitions, PlanSettings settings, List<Guard> guards) {
    private static final FilterSpec NOT_APPLIED =
            new ClosedFilter("this load balancer could not apply a change to this site");

    /**
     * Closes the applications in a spec that may have got other protection, or lost an endpoint.
     *
     * @param spec the spec that was planned from these inputs
     */
    public ProxySpec closeChanged(ProxySpec spec, PlanInputs next) {
        Predicate<String> isChanged = hasSameRulesForAll(next.settings) ? changedIn(next)::contains : name -> true;
        return spec.withRouting(
                spec.routes(),
                spec.upstreams().stream()
                        .map(upstream -> isChanged.test(upstream.name()) ? closed(upstream) : upstream)
                        .toList());
    }

    private static UpstreamSpec closed(UpstreamSpec upstream) {
        List<FilterSpec> filters = new ArrayList<>(upstream.filters());
        filters.add(0, NOT_APPLIED);
        return upstream.withOnly(filters);
    }

    private boolean hasSameRulesForAll(PlanSettings next) {
        RegistryPolicy.Forwarding before = settings.policy().forwarding();
        RegistryPolicy.Forwarding after = next.policy().forwarding();
        return before.logins().equals(after.logins())
                && before.trustedProxies().equals(after.trustedProxies())
                && before.identityProxies().equals(after.identityProxies())
                && (next.knowsProtection() || !settings.knowsProtection())
                && (next.knowsGuards() || !settings.knowsGuards())
                && settings.missingDefaults().containsAll(next.missingDefaults())
                && settings.lostProxies().containsAll(next.lostProxies());
    }

    private Set<String> changedIn(PlanInputs next) {
        Map<String, List<Definition>> before = HeapLimit.byName(definitions);
        Map<String, List<Definition>> after = HeapLimit.byName(next.definitions);
        var unseen = new ProtectedHosts(next.settings.policy().claims().defaults());
        Set<String> changed = new HashSet<>();
        for (Definition old : definitions) {
            if (!isAmong(old, after) || !hasSameSettings(old.application(), next.settings.policy())) {
                changed.add(old.application().name());
                unseen.add(old);
            }
        }
        for (Definition fresh : next.definitions) {
            if (!isAmong(fresh, before) && unseen.isProtected(fresh)) {
                changed.add(fresh.application().name());
                unseen.add(fresh);
            }
        }
        next.settings.unreadHosts().forEach(unseen::add);
        Set<Guard> known = new HashSet<>(guards);
        for (Guard guard : next.guards) {
            if (!known.contains(guard)) {
                changed.add(guard.application());
                if (!guard.route().kind().takesWholePort()) {
                    unseen.add(guard.route().host());
                }
            }
        }
        changed.addAll(unseen.findHeirs(before));
        return changed;
    }

    private boolean hasSameSettings(Application application, RegistryPolicy next) {
        RegistryPolicy policy = settings.policy();
        String name = application.name();
        return policy.claims()
                        .defaults()
                        .of(application)
                        .equals(next.claims().defaults().of(application))
                && policy.shared()
                        .application(name)
                        .maintenance()
                        .equals(next.shared().application(name).maintenance());
    }

    /** The address of an absent machine's container may have been given to another container. */
    private static boolean isAmong(Definition definition, Map<String, List<Definition>> byName) {
        Application application = definition.application();
        Source source = definition.source();
        return byName.getOrDefault(application.name(), List.of()).stream()
                .anyMatch(other -> other.application().equals(application)
                        && other.addresses().equals(definition.addresses())
                        && other.source().handle().equals(source.handle())
                        && other.source().facts().equals(source.facts())
                        && (other.source().isAbsent() == source.isAbsent() || !application.isOnContainerNetwork()));
    }
}
